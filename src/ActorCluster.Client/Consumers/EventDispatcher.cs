using System.Diagnostics;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Client.Consumers;

/// <summary>Takes one event of a consumer through its handler, and settles it. Failures end in the log.</summary>
internal sealed class EventDispatcher(
    ConsumerDefinition definition, IServiceProvider services, ConsumerLog log, TimeProvider time, SkippingTime? skipping)
{
    private static readonly ActivitySource Source = new("ActorCluster");

    private readonly TimeProvider _pollingTime = SkippingTime.ForPollingIn(time);
    private readonly MiddlewareDefinition[] _middleware = [.. services.GetServices<MiddlewareDefinition>()];
    private volatile WorkProblem? _obstacle;
    private int _canceled;

    /// <summary>The consumer's name in its group.</summary>
    public string Member { get; } = $"{Environment.MachineName}-{Guid.NewGuid():N}";

    /// <summary>How many handlers were canceled and have not returned. Each keeps its slot, and blocks its key.</summary>
    public int CanceledHandlers => Volatile.Read(ref _canceled);

    /// <summary>Why the cluster could not take the latest commit; null if it could.</summary>
    public WorkProblem? Obstacle => _obstacle;

    public ConsumerProgress Progress { get; } = new(time, definition.Options.StallTimeout);

    public async Task DispatchAsync(ReceivedEvent received, Task earlierOfKey, NextEvent? next, CancellationToken abort)
    {
        var handling = Task.CompletedTask;
        var loop = new HandlerLoop(
            token => handling = HandleAsync(received, earlierOfKey, next, token, abort), cause => log.AttemptFailed(received, cause))
        {
            ExtendFor = definition.Options.HandlerTimeout,
            Time = time,
        };
        Progress.Begin(received);
        try
        {
            await loop.RunAsync(received, abort).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (abort.IsCancellationRequested && !handling.IsCompletedSuccessfully)
        {
            log.Returned(received);
        }
        catch (Exception cause)
        {
            log.NotSettled(received, cause);
        }
        finally
        {
            Progress.End(received);
        }
    }

    private async Task HandleAsync(
        ReceivedEvent received, Task earlierOfKey, NextEvent? next, CancellationToken cancellation, CancellationToken abort)
    {
        await earlierOfKey.WaitAsync(cancellation).ConfigureAwait(false);
        using var call = skipping?.BeginCall(Member);
        using var span = BeginSpan(received);
        try
        {
            if (definition.Methods.Choose(received) is { } method)
            {
                var guard = received.Batch.Calls is GroupCalls group ? EventGuard.Of(group.Cluster).Require : null;
                await (guard?.Invoke(definition.Topic, received, cancellation) ?? default).ConfigureAwait(false);
                using var runner = new HandlerRunner(
                    received, (commit, send) => RunAsync(method, commit, send), next, log, _pollingTime, cancellation)
                {
                    Report = obstacle => _obstacle = obstacle,
                };
                await runner.RunAsync().ConfigureAwait(false);
            }
        }
        catch (Exception cause)
        {
            span?.SetStatus(ActivityStatusCode.Error, cause.Message).SetTag("error.type", cause.GetType().FullName);
            if (cause is not UnprocessableEventException)
            {
                throw;
            }

            await received.DeadLetterAsync(cause.Message, cancellation).ConfigureAwait(false);
            log.DeadLetter(received, cause);
        }

        Task RunAsync(HandlerMethod method, AtomicCommit commit, Func<Task> send)
        {
            var pipeline = new HandlerPipeline(definition, _middleware, method.Bind(definition, received, commit), cancellation)
            {
                CommitAsync = send,
                ReportLateCall = () => log.LateMiddleware(received),
                ReportLateFailure = failure => log.FailedAfterCommit(received, failure),
            };
            return CallAsync(received, pipeline, cancellation, abort);
        }
    }

    private async Task CallAsync(ReceivedEvent received, HandlerPipeline pipeline, CancellationToken cancellation, CancellationToken abort)
    {
        var registration = cancellation.Register(() =>
        {
            Interlocked.Increment(ref _canceled);

            // A stop reports only the handlers that outlast it.
            if (!abort.IsCancellationRequested)
            {
                log.Canceled(received);
            }
        });
        try
        {
            await pipeline.RunAsync(services).ConfigureAwait(false);
        }
        finally
        {
            if (!registration.Unregister())
            {
                Interlocked.Decrement(ref _canceled);
            }
        }
    }

    private Activity? BeginSpan(ReceivedEvent received) => Source
        .StartActivity($"process {definition.Topic}", ActivityKind.Consumer, received.TraceContext)
        ?.SetTag("messaging.system", "actorcluster")
        .SetTag("messaging.operation.type", "process")
        .SetTag("messaging.destination.name", definition.Topic)
        .SetTag("messaging.consumer.group.name", definition.Group);
}
