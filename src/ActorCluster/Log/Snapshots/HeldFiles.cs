using ActorCluster.Core.Events.Transfer;
using ActorCluster.Core.Raft;
using ActorCluster.Core.StateMachine;

namespace ActorCluster.Snapshots;

/// <summary>Tells a transfer which files and batches this member already has. Anything missing or unreadable is sent again.</summary>
/// <param name="folder">The snapshots' folder.</param>
/// <param name="unconfirmed">Snapshots that the journal does not reach. If the cluster has lost their entries, it reuses offsets.</param>
internal sealed class HeldFiles(ISnapshotFolder folder, IEnumerable<SnapshotId> unconfirmed)
{
    /// <summary>If each transfer read all files again, a member might never catch up with a large store.</summary>
    private readonly HashSet<string> _checked = [];

    /// <summary>Whether event files may be damaged, and so are read before their batches count.</summary>
    public bool IsSuspect { get; init; }

    public void AddIntact(EventFile file) => _checked.Add(file.Name);

    public bool HasIntact(EventFile file) => Has(file, verifies: true);

    /// <summary>The batches of unfinished transfers, and those of the newest snapshot that can be read.</summary>
    public HeldBatches[] Batches()
    {
        var own = new SnapshotFiles(folder).List().Except(unconfirmed).Select(IndexOf).FirstOrDefault(index => index is not null);
        return [Usable(ReceivedBatches.ReadAll(folder)), Usable(own?.Held ?? [])];
    }

    /// <summary>The newest snapshot and the size of its store; null if it cannot be read.</summary>
    public (SnapshotId Id, long Bytes)? NewestCheckpoint()
    {
        if (new SnapshotFiles(folder).List().Except(unconfirmed).ToList() is not [var id, ..] || IndexOf(id) is null)
        {
            return null;
        }

        using var snapshot = new SnapshotFiles(folder).Open(id);
        return (id, EventManifest.Read(snapshot, folder)!.Tables().Sum(file => file.Length));
    }

    private HeldBatches Usable(IEnumerable<HeldBatch> batches) => new(batches
        .GroupBy(batch => batch.Chunk.Place?.File)
        .Where(same => same.Key is not EventFile file || Has(file, IsSuspect))
        .SelectMany(same => same));

    private BatchIndex? IndexOf(SnapshotId id)
    {
        try
        {
            using var snapshot = new SnapshotFiles(folder).Open(id);
            return SnapshotFiles.ChecksumOf(snapshot) is not null && EventManifest.Read(snapshot, folder) is { } files
                ? BatchIndexReader.Read(StateBlocks.Read(snapshot), files.Events())
                : null;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or FormatException)
        {
            return null;
        }
    }

    private bool Has(EventFile file, bool verifies)
    {
        try
        {
            using var content = folder.Open(file.Name);
            return verifies && !_checked.Contains(file.Name)
                ? file.Matches(content) && _checked.Add(file.Name)
                : content.Length == file.Length;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
