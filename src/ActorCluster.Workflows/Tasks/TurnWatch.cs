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
internal sealed class TurnWatch(Action hasLeftTurn)
{
    public const string LeftTurn = "its code has continued outside its turn. " + Advice;

    private const string AwaitsNothing = "its code is unfinished, but waits for nothing durable. " + Advice;

    private const string Advice = "An orchestrator may await only its context's tasks, and without ConfigureAwait(false). Use "
        + "context.CreateTimer for Task.Delay, context.UpdateAsync for LoadAsync, and an activity for any other I/O";

    private readonly SynchronizationContext? _turn = SynchronizationContext.Current;
    private readonly List<Task> _waits = [];
    private readonly List<Task> _timers = [];
    private volatile bool _hasLeftTurn;
    private volatile bool _hasCodeEnded;

    /// <summary>Whether the code has ended, but the SDK will not end its instance before a timer fires.</summary>
    public bool HasLeftTimer => _hasCodeEnded && _timers.Exists(IsOpen);

    /// <summary>Returns false outside the turn. The SDK's context must not be called there, because it is not thread-safe.</summary>
    public bool Admit()
    {
        if (SynchronizationContext.Current == _turn)
        {
            return true;
        }

        _hasLeftTurn = true;
        hasLeftTurn();
        return false;
    }

    /// <summary>Outside the turn, the wait never ends. An exception would run the code's own handlers there.</summary>
    public Task<T> Begin<T>(Func<Task<T>> call) => Admit() ? Add(_waits, call()) : new TaskCompletionSource<T>().Task;

    /// <inheritdoc cref="Begin{T}"/>
    public Task Begin(Func<Task> call, bool isTimer) =>
        Admit() ? Add(isTimer ? _timers : _waits, call()) : new TaskCompletionSource().Task;

    public void NoteEndOfCode() => _hasCodeEnded = Admit();

    /// <summary>Why the instance cannot go on after this turn; null if it can.</summary>
    /// <param name="bringsProgress">Whether the turn's response ends the instance, or has a step whose result starts a turn.</param>
    public string? FindStall(bool bringsProgress)
    {
        var canGoOn = bringsProgress || _hasCodeEnded || _waits.Exists(IsOpen) || _timers.Exists(IsOpen);
        if (_hasLeftTurn)
        {
            return LeftTurn;
        }

        return canGoOn ? null : AwaitsNothing;
    }

    private static bool IsOpen(Task wait) => !wait.IsCompleted;

    private static TTask Add<TTask>(List<Task> waits, TTask wait)
        where TTask : Task
    {
        waits.Add(wait);
        return wait;
    }
}
