using System.Diagnostics.CodeAnalysis;
using ActorCluster.Workflows.Compensation;
using ActorCluster.Workflows.Tasks;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Entities;

namespace ActorCluster.Workflows.Canceling;

/// <summary>The SDK's context, with each wait passed through a <see cref="CanceledRun"/>.</summary>
internal sealed class CancelableContext(TaskOrchestrationContext sdk, CanceledRun run) : ForwardingContext(sdk)
{
    private readonly AbandonedLocks _locks = new();

    public override TaskOrchestrationEntityFeature Entities => field ??= new CancelableEntities(Inner.Entities, run, _locks);

    public override Task<T> CallActivityAsync<T>(TaskName name, object? input = null, TaskOptions? options = null) =>
        run.Begin(WaitKind.Task, () => Inner.CallActivityAsync<T>(name, input, options), name.Name);

    public override Task<T> CallSubOrchestratorAsync<T>(TaskName orchestratorName, object? input = null, TaskOptions? options = null) =>
        run.Begin(
            WaitKind.Task, _locks.After(() => Inner.CallSubOrchestratorAsync<T>(orchestratorName, input, options)), orchestratorName);

    /// <summary>The SDK splits a long timer into several. An interrupted one must not set its next part.</summary>
    public override Task CreateTimer(DateTime fireAt, CancellationToken cancellationToken) => run.Begin(WaitKind.Timer, async () =>
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, OpenWait.Interruption);
        await Inner.CreateTimer(fireAt, linked.Token);
        return true;
    }, name: "timer");

    public override Task<T> WaitForExternalEvent<T>(string eventName, CancellationToken cancellationToken = default)
    {
        if (!OrchestratorState.CancelEvent.Equals(eventName, StringComparison.OrdinalIgnoreCase))
        {
            return run.Begin(WaitKind.Event, () => ReceiveAsync<T>(eventName, cancellationToken), eventName);
        }

        run.IsHandledByCode = true;
        return WithDefault<T>(run.Canceled.WaitAsync(cancellationToken));
    }

    public override void SendEvent(string instanceId, string eventName, object payload) =>
        run.Send(eventName, () => Inner.SendEvent(instanceId, eventName, payload));

    private static async Task<T> WithDefault<T>(Task task)
    {
        await task;
        return default!;
    }

    /// <summary>An interrupted wait must leave its event to the cleanup.</summary>
    private Task<T> ReceiveAsync<T>(string eventName, CancellationToken cancellationToken)
    {
        var interruption = new CancellationTokenSource();
        var received = Inner.WaitForExternalEvent<T>(eventName, interruption.Token);
        var result = new TaskCompletionSource<T>();
        _ = ForwardAsync();
        OpenWait.Interruption.Register(interruption.Cancel);
        cancellationToken.Register(interruption.Cancel);
        return result.Task;

        // The replay must see the code's own token in the exception, as the turns before the cancel did.
        async Task ForwardAsync()
        {
            await Task.WhenAny(received);
            _ = received.IsCanceled ? result.TrySetCanceled(cancellationToken) : result.TrySetFromTask(received);
        }
    }

    private sealed class CancelableEntities(TaskOrchestrationEntityFeature sdk, CanceledRun run, AbandonedLocks locks)
        : TaskOrchestrationEntityFeature
    {
        private WaitKind KindOfCall => InCriticalSection() ? WaitKind.LockedCall : WaitKind.Entity;

        public override Task<T> CallEntityAsync<T>(
            EntityInstanceId id, string operationName, object? input = null, CallEntityOptions? options = null) =>
            run.Begin(KindOfCall, locks.After(() => sdk.CallEntityAsync<T>(id, operationName, input, options)), operationName);

        public override Task CallEntityAsync(
            EntityInstanceId id, string operationName, object? input = null, CallEntityOptions? options = null) =>
            run.Begin(
                KindOfCall, locks.After(() => WithDefault<bool>(sdk.CallEntityAsync(id, operationName, input, options))), operationName);

        public override Task SignalEntityAsync(
            EntityInstanceId id, string operationName, object? input = null, SignalEntityOptions? options = null)
        {
            var sent = Task.CompletedTask;
            run.Send(operationName, () => sent = sdk.SignalEntityAsync(id, operationName, input, options));
            return sent;
        }

        public override Task<IAsyncDisposable> LockEntitiesAsync(IEnumerable<EntityInstanceId> entityIds) =>
            run.Begin(WaitKind.Entity, locks.After(() => locks.WatchAsync(sdk.LockEntitiesAsync(entityIds))), name: "lock");

        public override bool InCriticalSection([NotNullWhen(true)] out IReadOnlyList<EntityInstanceId>? entityIds)
        {
            entityIds = [];
            return !locks.IsPending && sdk.InCriticalSection(out entityIds);
        }
    }
}
