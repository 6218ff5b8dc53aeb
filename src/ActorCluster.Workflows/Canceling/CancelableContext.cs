using System.Diagnostics.CodeAnalysis;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Entities;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows.Canceling;

/// <summary>The SDK's context, with each wait passed through a <see cref="CanceledRun"/>.</summary>
internal sealed class CancelableContext(TaskOrchestrationContext sdk, CanceledRun run, CanceledTurn turn, object? startInput)
    : TaskOrchestrationContext
{
    private readonly AbandonedLocks _locks = new();

    public override TaskName Name => turn.Workflow;

    public override string InstanceId => sdk.InstanceId;

    public override ParentOrchestrationInstance? Parent => turn is { ParentName: { } name, ParentId: { } id } ? new(name, id) : null;

    public override DateTime CurrentUtcDateTime => sdk.CurrentUtcDateTime;

    public override bool IsReplaying => sdk.IsReplaying;

    public override string Version => sdk.Version;

    public override IReadOnlyDictionary<string, object?> Properties => sdk.Properties;

    public override TaskOrchestrationEntityFeature Entities => field ??= new CancelableEntities(sdk.Entities, run, _locks);

    protected override ILoggerFactory LoggerFactory => sdk.ReplaySafeLoggerFactory;

    public override T GetInput<T>() => (T)startInput!;

    public override Guid NewGuid() => sdk.NewGuid();

    public override void SetCustomStatus(object? customStatus) => sdk.SetCustomStatus(customStatus);

    public override void ContinueAsNew(object? newInput = null, bool preserveUnprocessedEvents = true) =>
        sdk.ContinueAsNew(newInput, preserveUnprocessedEvents);

    public override void ContinueAsNew(ContinueAsNewOptions options) => sdk.ContinueAsNew(options);

    public override Task<T> CallActivityAsync<T>(TaskName name, object? input = null, TaskOptions? options = null) =>
        run.Begin(WaitKind.Task, () => sdk.CallActivityAsync<T>(name, input, options), name.Name);

    public override Task<T> CallSubOrchestratorAsync<T>(TaskName orchestratorName, object? input = null, TaskOptions? options = null) =>
        run.Begin(WaitKind.Task, _locks.After(() => sdk.CallSubOrchestratorAsync<T>(orchestratorName, input, options)), orchestratorName);

    /// <summary>The SDK splits a long timer into several. An interrupted one must not set its next part.</summary>
    public override Task CreateTimer(DateTime fireAt, CancellationToken cancellationToken) => run.Begin(WaitKind.Timer, async () =>
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, OpenWait.Interruption);
        await sdk.CreateTimer(fireAt, linked.Token);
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
        run.Send(eventName, () => sdk.SendEvent(instanceId, eventName, payload));

    private static async Task<T> WithDefault<T>(Task task)
    {
        await task;
        return default!;
    }

    /// <summary>An interrupted wait must leave its event to the cleanup.</summary>
    private Task<T> ReceiveAsync<T>(string eventName, CancellationToken cancellationToken)
    {
        var interruption = new CancellationTokenSource();
        var received = sdk.WaitForExternalEvent<T>(eventName, interruption.Token);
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
