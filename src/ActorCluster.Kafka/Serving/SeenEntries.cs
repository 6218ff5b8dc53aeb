using System.Collections.Concurrent;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Kafka.Transactions;

namespace ActorCluster.Kafka.Serving;

/// <summary>
/// Finds an entry of the log that is older than a connection's current request: see <see cref="Transaction"/>. The only evidence is a
/// response that the client has waited for. The start of the connection is none, because a frozen node accepts it late. Nor does a
/// response date the requests that had already arrived, such as a second attempt behind the first.
/// </summary>
/// <param name="input">Null for a session without a connection.</param>
internal sealed class SeenEntries(FrameInput? input)
{
    private readonly ConcurrentDictionary<PartitionName, Response> _refusals = [];
    private Response _barrier;
    private Response _coordinator;

    /// <summary>For a request to a coordinator. A producer sends those one at a time.</summary>
    public long OfCoordinator => Math.Max(IndexOf(_barrier), IndexOf(_coordinator));

    /// <summary>For a batch. Partitions do not wait for each other, and a batch behind a refused one is out of sequence.</summary>
    public long Of(PartitionName partition) => Math.Max(IndexOf(_barrier), IndexOf(_refusals.GetValueOrDefault(partition)));

    /// <summary>Notes a response that all kinds of request wait for: the API versions, or the end of a transaction.</summary>
    public void NoteBarrier(long index) => _barrier = ResponseAfter(index);

    public void NoteCoordinator(long index) => _coordinator = ResponseAfter(index);

    public void NoteRefusal(PartitionName partition, long index) => _refusals[partition] = ResponseAfter(index);

    private Response ResponseAfter(long index) => new(index, input?.CountReceivedBytes() ?? 0);

    private long IndexOf(Response response) => input?.FrameStart < response.ReceivedBytes ? 0 : response.Index;

    private readonly record struct Response(long Index, long ReceivedBytes);
}
