using ActorCluster.Workflows.Items;
using Kind = Microsoft.DurableTask.Protobuf.HistoryEvent.EventTypeOneofCase;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Live;

/// <summary>
/// What a worker keeps of one execution between its turns: the history, and perhaps a <see cref="LiveExecution"/>. The node says when to
/// forget both, and so bounds their memory. Only the stream's reader uses this.
/// </summary>
internal sealed class KeptHistory
{
    private readonly List<P.HistoryEvent> _events = [];
    private LiveExecution? _live;
    private bool _needsReplays;

    /// <summary>Adds a turn's past events to the history, and gives the turn the past events that its code needs.</summary>
    /// <param name="item">The turn, with the past events that the history lacks.</param>
    /// <param name="mayBeLive">False if it must be replayed.</param>
    /// <returns>The turn of the live execution that takes it; null for a replay.</returns>
    public RunningTurn? Complete(P.WorkItem item, bool mayBeLive)
    {
        var turn = item.OrchestratorRequest;
        var own = turn.Clone(); // An application's interceptor may change a turn's events in place, for example to decrypt payloads.
        var known = _events.Count;
        _events.AddRange(own.PastEvents);
        _needsReplays |= _live is { HasEnded: true } || RunningTurn.HasCancel(own) || own.PastEvents.Any(IsOfEntity);
        mayBeLive &= !_needsReplays && _live is not { IsDeclined: true };
        if (mayBeLive && _live?.TryResume(item.CompletionToken, own) == true)
        {
            // An interceptor may need the start, for example to choose a key.
            turn.PastEvents.Clear();
            turn.PastEvents.Add(_events.First(each => each.ExecutionStarted is not null).Clone());
            return _live.Turn;
        }

        Prepend(turn, _events.Take(known).Select(each => each.Clone()));
        _live = null;
        if (mayBeLive)
        {
            Prepend(own, _events.Take(known));
            _live = new(item.CompletionToken, own);
        }

        return _live?.Turn;
    }

    private static void Prepend(P.OrchestratorRequest turn, IEnumerable<P.HistoryEvent> earlier)
    {
        P.HistoryEvent[] whole = [.. earlier, .. turn.PastEvents];
        turn.PastEvents.Clear();
        turn.PastEvents.AddRange(whole);
    }

    /// <summary>The SDK's runner fails at these.</summary>
    private static bool IsOfEntity(P.HistoryEvent item) =>
        item.EventTypeCase is Kind.EntityOperationSignaled or Kind.EntityOperationCalled or Kind.EntityLockRequested;
}
