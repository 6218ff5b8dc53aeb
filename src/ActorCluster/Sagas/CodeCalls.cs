using System.Collections.Concurrent;
using Akka.Event;

namespace ActorCluster.Sagas;

/// <summary>
/// Runs steps in C# on the thread pool, so that one that blocks holds up neither its time limit nor the steps beside it. Safe for use by
/// many threads at once.
/// </summary>
internal sealed class CodeCalls(ILoggingAdapter log)
{
    private readonly ConcurrentDictionary<Task, bool> _running = new();

    /// <summary>Null without a host.</summary>
    public ApplicationStart? Start { get; init; }

    /// <summary>The calls that have not returned, also those that their sagas no longer wait for.</summary>
    public ICollection<Task> Running => _running.Keys;

    public async Task<string> RunAsync(SagaStepAction action, SagaStepContext step, CancellationToken cancellation)
    {
        using var own = new CancellationTokenSource();
        using var link = cancellation.Register(Cancel);
        var call = CallAsync();
        _running[call] = true;
        try
        {
            return await call ?? "";
        }
        catch (Exception cause) when (
            step.Attempt == 1 && cause is not (SagaStepFailedException or BreakerOpenException) && !cancellation.IsCancellationRequested)
        {
            // The history has only the message. Later attempts mostly fail at the same place.
            log.Warning(cause, "Saga {0}: step '{1}' has thrown", step.SagaId, step.Step);
            throw;
        }
        finally
        {
            _running.TryRemove(call, out _);
        }

        async Task<string> CallAsync()
        {
            // Unlike Task.Run, this stays in the context of a seeded run.
            await Task.Yield();
            cancellation.ThrowIfCancellationRequested();
            return await action(step, own.Token);
        }

        // The step's callbacks run on the thread that cancels. On a timer's thread their exception would end the process.
        void Cancel()
        {
            try
            {
                own.Cancel();
            }
            catch (AggregateException cause)
            {
                log.Warning(cause, "A saga step has thrown while it was canceled");
            }
        }
    }
}
