using System.Buffers.Binary;
using ActorCluster.Peers;
using ActorCluster.Snapshots;

namespace ActorCluster.Upkeep;

/// <summary>Lends this replica's newest snapshot to members that replace their state with it.</summary>
internal sealed class SnapshotLender(
    ISnapshotFolder folder, StateDamage damage, Task whenServing, LogMaintenance maintenance, int maxChunkBytes, TimeProvider time)
    : IDisposable
{
    private readonly Loans<string, SnapshotSource> _offered = new(time);

    public SnapshotOffer? OfferTo(string member, long entry)
    {
        _offered.Close(member);
        if (damage.Problem is not null)
        {
            return new(0, 0, 0, 0);
        }

        var files = new SnapshotFiles(folder);
        if (files.List() is not [var newest, ..] || newest.Last.Index.Value < entry)
        {
            // Replayed entries count only once a leader has confirmed them.
            if (whenServing.IsCompletedSuccessfully)
            {
                maintenance.RequestSnapshot(new(entry));
            }

            return null;
        }

        var source = _offered.Add(member, new SnapshotSource(folder, newest, _ => damage.Suspect()));
        using var own = files.Open(newest);
        var checksum = source.Read(own.Length - SnapshotFiles.ChecksumSize, SnapshotFiles.ChecksumSize);
        return new(newest.Last.Term.Value, newest.Last.Index.Value, source.Length, BinaryPrimitives.ReadUInt32LittleEndian(checksum));
    }

    public byte[]? Read(string member, long offset) => _offered.Find(member) is { } source
        ? source.Read(offset, (int)Math.Min(maxChunkBytes, source.Length - offset))
        : null;

    public void Dispose() => _offered.Dispose();
}
