using ActorCluster.Core.Raft;

namespace ActorCluster.Replication.Roles;

/// <summary>Holds back votes and acknowledgements until the state that they promise is on disk.</summary>
/// <param name="disk">The rules' record of their writes.</param>
internal sealed class PersistGate(DiskProgress disk)
{
    private readonly Queue<(long Write, IReadOnlyList<Envelope> Envelopes)> _held = new();

    public DiskProgress Disk => disk;

    /// <summary>Keeps envelopes until all writes that have been issued so far are on disk.</summary>
    public void Hold(IReadOnlyList<Envelope> envelopes)
    {
        if (envelopes.Count > 0)
        {
            _held.Enqueue((disk.IssuedWrites, envelopes));
        }
    }

    /// <summary>Takes the oldest envelopes that may be sent; null if there are none.</summary>
    public IReadOnlyList<Envelope>? Release() =>
        _held.TryPeek(out var held) && held.Write <= disk.ConfirmedWrites ? _held.Dequeue().Envelopes : null;
}
