using ActorCluster.Core;
using ActorCluster.Core.Kv;
using ActorCluster.Machine;
using Answer = ActorCluster.Machine.Wire.Answer;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.StateMachine;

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
    Func<ParsedCommand, CancellationToken, Task<Answer>> execute)
{
    private const int BytesOfDeletion = 160;

    /// <summary>So many can always be deleted, and do not wait for their turn.</summary>
    private const int FewKeys = 1000;

    /// <summary>Each deletion must see what the one before it has taken.</summary>
    private readonly SemaphoreSlim _turn = new(1);

    public Task<Answer> ExecuteAsync(ParsedCommand command, CancellationToken cancellation) =>
        view.KeySpace.IsLargeFor(heapBytes) && command.Operations.Any(each => each.Cost.DeletesRange)
            ? CheckAsync(command, cancellation)
            : execute(command, cancellation);

    private async Task<Answer> CheckAsync(ParsedCommand command, CancellationToken cancellation)
    {
        try
        {
            var keys = await CountAsync(command.Operations.Select(each => each.Value), cancellation);
            return keys <= FewKeys ? await execute(command, cancellation) : await ExecuteInTurnAsync(command, keys, cancellation);
        }
        catch (ReadUnavailableException alone)
        {
            return Failures.Of(Code.Unavailable, alone.Message);
        }
    }

    private async Task<Answer> ExecuteInTurnAsync(ParsedCommand command, long keys, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation);
        try
        {
            await read(null, cancellation);
            var most = Math.Max(((heapBytes / 2) - view.KeySpace.Bytes) / BytesOfDeletion, FewKeys);
            return keys <= most
                ? await execute(command, CancellationToken.None) // A caller who gives up must not free the turn.
                : Failures.Invalid(
                    $"there is no memory to delete {keys} keys at once: delete at most {most}, compact, and then go on with the next ones");
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Of a transaction the larger branch counts.</summary>
    private async Task<long> CountAsync(IEnumerable<Operation> operations, CancellationToken cancellation) =>
        (await Task.WhenAll(operations.Select(async operation => operation switch
        {
            DeleteRange { Keys: { IsSingle: false } keys } =>
                ((await read(new RangeQuery(new ReadRange(keys) { CountOnly = true }), cancellation)).Result as RangeQueryResult)
                    ?.Range.Count ?? 0,
            Txn txn => Math.Max(await CountAsync(txn.Success, cancellation), await CountAsync(txn.Failure, cancellation)),
            _ => 0,
        }))).Sum();
}
