using ActorCluster.Core;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Machine;
using Answer = ActorCluster.Machine.Wire.Answer;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Kv;

/// <summary>
/// Refuses to delete more keys at once than there is memory for. A deletion is a further version until it is compacted. All members apply
/// it, so all would run out of memory together, and again at each start.
/// </summary>
/// <param name="heapBytes">The limit of this node's heap.</param>
/// <param name="view">What the state holds.</param>
/// <param name="read">Reads linearizably.</param>
/// <param name="execute">The way into the log.</param>
internal sealed class DeletionLimit(
    long heapBytes,
    NodeView view,
    Func<Query?, CancellationToken, Task<ReadAnswer>> read,
    Func<ReadOnlyMemory<byte>, CancellationToken, Task<Answer>> execute)
{
    private const int BytesOfDeletion = 160;

    public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation) =>
        view.KeySpace.IsLargeFor(heapBytes) && CommandCodec.TryDecode(bytes, out var command, out _)
            && command.Operations.SelectMany(RangesDeletedBy).ToList() is [_, ..] ranges
            ? CheckAsync(bytes, ranges, cancellation)
            : execute(bytes, cancellation);

    private static IEnumerable<KeyRange> RangesDeletedBy(Operation operation) => operation switch
    {
        DeleteRange { Keys.IsSingle: false } delete => [delete.Keys],
        Txn txn => txn.Success.Concat(txn.Failure).SelectMany(RangesDeletedBy),
        _ => [],
    };

    private async Task<Answer> CheckAsync(ReadOnlyMemory<byte> bytes, List<KeyRange> ranges, CancellationToken cancellation)
    {
        ReadAnswer[] counts;
        try
        {
            counts = await Task.WhenAll(ranges.Select(keys => read(new RangeQuery(new ReadRange(keys) { CountOnly = true }), cancellation)));
        }
        catch (ReadUnavailableException alone)
        {
            return Failures.Of(Code.Unavailable, alone.Message);
        }

        var keys = counts.Sum(count => (count.Result as RangeQueryResult)?.Range.Count ?? 0);
        var most = Math.Max((heapBytes / 2) - view.KeySpace.Bytes, heapBytes / 100) / BytesOfDeletion;
        return keys <= most
            ? await execute(bytes, cancellation)
            : Failures.Invalid(
                $"there is no memory to delete {keys} keys at once: delete at most {most}, compact, and then go on with the next ones");
    }
}
