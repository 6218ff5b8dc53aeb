using System.Collections.Concurrent;
using ActorCluster.Client.Values;
using Akka.Event;

namespace ActorCluster.Sagas.Calls;

/// <summary>
/// Runs steps in C# on the thread pool, so that one that blocks holds up neither its time limit nor the steps beside it. Safe for use by
/// many threads at once.
/// </summary>
internal sealed class CodeCalls(ILoggingAdapter log)
{
    private readonly ConcurrentDictionary<Task, bool> _running = new();

    /// <inheritdoc cref="LogScope.KeyPrefix"/>
    public string KeyPrefix { get; init; } = "";

    /// <inheritdoc cref="LogScope.Space"/>
    public string? Space => Binding?.Space;

    /// <inheritdoc cref="LogScope.Binding"/>
    public SpaceBinding? Binding { get; init; }

    /// <summary>Null without a host.</summary>
    public ApplicationLifetime? Application { get; init; }

    /// <summary>Null without a data folder.</summary>
    public FatalCalls? Fatal { get; init; }

    public RunningActions Actions { get; } = new();

    /// <summary>Asks the other members for their <see cref="Actions"/>.</summary>
    public Func<Task<MemberActions[]>> AskMembers { get; init; } = () => Task.FromResult<MemberActions[]>([]);

    /// <summary>The calls that have not returned, also those that their sagas no longer wait for.</summary>
    public ICollection<Task> Running => _running.Keys;

    public async Task<string> RunAsync(SagaStepAction action, SagaStepContext step, CancellationToken cancellation)
    {
        var own = new CancellationTokenSource();
        using var link = cancellation.Register(() => CancelAsync().Observe("the cancellation of a step", log));
        var call = CallAsync();
        _running[call] = true;
        try
        {
            var output = await call ?? "";
            if (cancellation.IsCancellationRequested && log.IsWarningEnabled)
            {
                log.Warning("Saga {0}: step '{1}' has succeeded after its token was canceled", step.SagaId, step.Step);
            }

            return output;
        }
        catch (Exception cause) when (Application?.Explains(cause) == true)
        {
            // The node is about to cancel the step, and the next leader repeats it.
            await Task.Delay(Timeout.Infinite, cancellation);
            throw;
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
            using var scope = Client.SpaceScope.Begin(Binding);
            using var mark = Fatal?.Begin(step, cancellation);
            try
            {
                return await action(step, own.Token);
            }
            catch (AggregateException all) when (all.Flatten().InnerExceptions is [SagaStepFailedException or BreakerOpenException] only)
            {
                // A step that blocks with Wait or Result means the same as one that awaits.
                throw only[0];
            }
        }

        // The step's callbacks may block or throw, so they stay off the thread that cancels, except in the context of a seeded run.
        async Task CancelAsync()
        {
            try
            {
                if (SynchronizationContext.Current is null)
                {
                    await own.CancelAsync();
                }
                else
                {
                    own.Cancel();
                }
            }
            catch (AggregateException cause)
            {
                log.Warning(cause, "A saga step has thrown while it was canceled");
            }
        }
    }
}
