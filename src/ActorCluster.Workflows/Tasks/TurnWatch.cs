using ActorCluster.Workflows.Live;

namespace ActorCluster.Workflows.Tasks;

/// <summary>
/// Finds code that awaits a task which is not its context's. The SDK runs a whole turn on one thread, in a synchronization context of its
/// own. Such an await ends that run with nothing open, and the code may go on later, outside the turn.
/// <code>
/// await context.CallActivityAsync(…)   a wait is open when the turn ends
/// await Task.Delay(…)                  no wait is open, and the code has not ended; later it calls the context from another thread
/// </code>
/// </summary>
/// <param name="hasLeftTurn">Told on the other thread, because the turn's response may have been sent by then.</param>
/// <param name="scope">Refuses a step in the scope of another space.</param>
/// <param name="live">Null in a replay. Each of its turns has another synchronization context.</param>
internal sealed class TurnWatch(Action hasLeftTurn, OwnScope scope, LiveExecution? live)
{
    public const string LeftTurn = "its code has continued outside its turn. " + Advice;

    private const string AwaitsNothing = "its code is unfinished, but waits for nothing durable. " + Advice;

    private const string Advice = "An orchestrator may await only its context's tasks, and without ConfigureAwait(false). Use "
        + "context.CreateTimer for Task.Delay, context.UpdateAsync for LoadAsync, and an activity for any other I/O";

    private readonly SynchronizationContext? _turn = SynchronizationContext.Current;
    private readonly List<Task> _waits = [];
    private readonly List<(Task Fired, CancellationTokenSource Cancellation)> _timers = [];
    private bool _hasDroppedTimers;
    private volatile bool _hasLeftTurn;
    private volatile bool _hasCodeEnded;

    /// <summary>Whether the code has ended, but the SDK will not end its instance before a timer fires.</summary>
    public bool HasLeftTimer => _hasCodeEnded && HasOpenTimer;

    private bool HasOpenTimer => HasOpen(_timers, static timer => timer.Fired);

    /// <summary>Returns false outside the turn. The SDK's context must not be called there, because it is not thread-safe.</summary>
    public bool Admit()
    {
        Waits.StateCondition.RefuseContext();
        if (live?.RunsOnThisThread ?? SynchronizationContext.Current == _turn)
        {
            return true;
        }

        _hasLeftTurn = true;
        hasLeftTurn();
        return false;
    }

    /// <summary>As <see cref="Admit"/>, for a step or a wait that the code asks for.</summary>
    public bool AdmitStep()
    {
        if (!Admit())
        {
            return false;
        }

        scope.Require();
        return true;
    }

    /// <summary>Outside the turn, the wait never ends. An exception would run the code's own handlers there.</summary>
    public Task<T> Begin<T>(Func<Task<T>> call) => AdmitStep() ? Add(call()) : new TaskCompletionSource<T>().Task;

    /// <inheritdoc cref="Begin{T}"/>
    public Task Begin(Func<Task> call) => AdmitStep() ? Add(call()) : new TaskCompletionSource().Task;

    /// <inheritdoc cref="Begin{T}"/>
    public Task BeginTimer(Func<CancellationToken, Task> create, CancellationToken cancellation)
    {
        var result = new TaskCompletionSource();
        if (Admit())
        {
            var own = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            _timers.Add((result.Task, own));
            _ = ForwardAsync(create(own.Token));
        }

        return result.Task;

        async Task ForwardAsync(Task timer)
        {
            await Task.WhenAny(timer);
            if (!_hasDroppedTimers)
            {
                result.SetFromTask(timer);
            }
        }
    }

    /// <summary>The code has thrown. The SDK would report that only when its timers have fired. Their branches never go on.</summary>
    public void DropTimers()
    {
        if (Admit())
        {
            _hasDroppedTimers = true;
            _timers.ForEach(timer => timer.Cancellation.Cancel());
            _timers.Clear();
        }
    }

    public void NoteEndOfCode() => _hasCodeEnded = Admit();

    /// <summary>Why the instance cannot go on after this turn; null if it can.</summary>
    /// <param name="bringsProgress">Whether the turn's response ends the instance, or has a step whose result starts a turn.</param>
    public string? FindStall(bool bringsProgress)
    {
        var canGoOn = bringsProgress || _hasCodeEnded || HasOpen(_waits, static wait => wait) || HasOpenTimer;
        if (_hasLeftTurn)
        {
            return LeftTurn;
        }

        return canGoOn ? null : AwaitsNothing;
    }

    /// <summary>Drops the latest tasks that have ended, so that a live execution never looks at one twice.</summary>
    private static bool HasOpen<T>(List<T> all, Func<T, Task> taskOf)
    {
        while (all.Count > 0 && taskOf(all[^1]).IsCompleted)
        {
            all.RemoveAt(all.Count - 1);
        }

        return all.Count > 0;
    }

    private TTask Add<TTask>(TTask wait)
        where TTask : Task
    {
        HasOpen(_waits, static each => each); // An ended task holds its result.
        _waits.Add(wait);
        return wait;
    }
}
