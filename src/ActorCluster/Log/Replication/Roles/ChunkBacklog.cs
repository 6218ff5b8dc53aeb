using ActorCluster.Core.Raft;

namespace ActorCluster.Replication.Roles;

/// <summary>
/// Limits the chunks of a leader's snapshot that wait for the snapshot actor. One chunk can keep that actor busy for minutes. The rules
/// answer each retry meanwhile, and so are sent further chunks.
/// </summary>
internal sealed class ChunkBacklog(long maxBytes)
{
    private readonly Queue<int> _lengths = [];
    private long _bytes;

    public bool IsEmpty => _lengths.Count == 0;

    public void HandedOn(StoreChunk chunk)
    {
        _lengths.Enqueue(chunk.Data.Length);
        _bytes += chunk.Data.Length;
    }

    public void Stored() => _bytes -= _lengths.Dequeue();

    /// <summary>Beyond the limit, a chunk loses its data. The rules then ask for the same offset, and the leader retries later.</summary>
    public RaftMessage Admit(RaftMessage message) =>
        _bytes >= maxBytes && message is SnapshotChunk chunk ? chunk with { Length = 0, Data = default } : message;
}
