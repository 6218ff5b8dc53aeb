using ActorCluster.Workflows.Compensation;
using Dtfx = DurableTask.Core;

namespace ActorCluster.Workflows.Canceling;

internal enum WaitKind
{
    /// <summary>An activity, a commit or a child.</summary>
    Task,

    /// <summary>A lock, or an entity's operation.</summary>
    Entity,

    /// <summary>An operation of a locked entity. It is not interrupted: until it ends, the SDK lets no cleanup call that entity.</summary>
    LockedCall,
    Event,
    Timer,
}

/// <summary>A call of the SDK that the code of a <see cref="CanceledRun"/> may be awaiting.</summary>
internal sealed class OpenWait(WaitKind kind, Task result, Action<Exception> fail)
{
    /// <summary>Flows into the SDK's retry loop.</summary>
    private static readonly AsyncLocal<OpenWait?> Ambient = new();

    private readonly CancellationTokenSource _interrupted = new();

    /// <summary>Within the call that <see cref="Begin"/> makes: canceled when that wait is interrupted.</summary>
    public static CancellationToken Interruption => Ambient.Value!._interrupted.Token;

    public WaitKind Kind => kind;

    public bool IsOfCompensation { get; } = ScopePart.Current is { IsUndoing: true };

    public bool IsInterrupted => _interrupted.IsCancellationRequested;

    /// <summary>A retry's pause may end during the cleanup. Its next attempt converts the input again, and this ends it there.</summary>
    public static void StopInterruptedRetry()
    {
        if (Ambient.Value is { IsInterrupted: true })
        {
            const string message = WorkflowCanceledException.DefaultMessage;
            throw new Dtfx.Exceptions.TaskFailedException(message)
            {
                FailureDetails = new(CancelExceptions.ErrorType, message, stackTrace: null, innerFailure: null, isNonRetriable: true),
            };
        }
    }

    public Task<T> Begin<T>(Func<Task<T>> call)
    {
        var outer = Ambient.Value;
        Ambient.Value = this;
        try
        {
            return call();
        }
        finally
        {
            Ambient.Value = outer;
        }
    }

    public void Interrupt() => _interrupted.Cancel();

    public void Fail()
    {
        fail(new WorkflowCanceledException());
        _ = result.Exception; // The code may have left this wait long ago. That must not raise UnobservedTaskException.
    }
}
