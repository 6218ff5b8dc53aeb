using System.Diagnostics.CodeAnalysis;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Entities;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Workflows.Canceling;

/// <summary>The SDK's context, with each wait passed through a <see cref="CanceledRun"/>.</summary>
internal sealed class CancelableContext(TaskOrchestrationContext sdk, CanceledRun run) : TaskOrchestrationContext
{
    public override TaskName Name => CanceledTurns.WithoutSuffix(sdk.Name.Name);

    public override string InstanceId => sdk.InstanceId;

    public override ParentOrchestrationInstance? Parent => sdk.Parent;

    public override DateTime CurrentUtcDateTime => sdk.CurrentUtcDateTime;

    public override bool IsReplaying => sdk.IsReplaying;

    public override string Version => sdk.Version;

    public override IReadOnlyDictionary<string, object?> Properties => sdk.Properties;

    public override TaskOrchestrationEntityFeature Entities => field ??= new CancelableEntities(sdk.Entities, run);

    protected override ILoggerFactory LoggerFactory => sdk.ReplaySafeLoggerFactory;

    public override T GetInput<T>() => sdk.GetInput<T>()!;

    public override Guid NewGuid() => sdk.NewGuid();

    public override void SetCustomStatus(object? customStatus) => sdk.SetCustomStatus(customStatus);

    public override void ContinueAsNew(object? newInput = null, bool preserveUnprocessedEvents = true) =>
        sdk.ContinueAsNew(newInput, preserveUnprocessedEvents);

    public override void ContinueAsNew(ContinueAsNewOptions options) => sdk.ContinueAsNew(options);

    public override Task<T> CallActivityAsync<T>(TaskName name, object? input = null, TaskOptions? options = null) =>
        run.Begin(WaitKind.Call, () => sdk.CallActivityAsync<T>(name, input, options), name.Name);

    public override Task<T> CallSubOrchestratorAsync<T>(TaskName orchestratorName, object? input = null, TaskOptions? options = null) =>
        run.Begin(WaitKind.Child, () => sdk.CallSubOrchestratorAsync<T>(orchestratorName, input, options), orchestratorName.Name);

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
            return run.Begin(WaitKind.Event, () => sdk.WaitForExternalEvent<T>(eventName, cancellationToken), eventName);
        }

        run.IsHandledByCode = true;
        return WithDefault<T>(run.Canceled.WaitAsync(cancellationToken));
    }

    public override void SendEvent(string instanceId, string eventName, object payload)
    {
        run.CheckSend(eventName);
        sdk.SendEvent(instanceId, eventName, payload);
    }

    private static async Task<T> WithDefault<T>(Task task)
    {
        await task;
        return default!;
    }

    private sealed class CancelableEntities(TaskOrchestrationEntityFeature sdk, CanceledRun run) : TaskOrchestrationEntityFeature
    {
        private WaitKind KindOfCall => sdk.InCriticalSection() ? WaitKind.LockedCall : WaitKind.Call;

        public override Task<T> CallEntityAsync<T>(
            EntityInstanceId id, string operationName, object? input = null, CallEntityOptions? options = null) =>
            run.Begin(KindOfCall, () => sdk.CallEntityAsync<T>(id, operationName, input, options), operationName);

        public override Task CallEntityAsync(
            EntityInstanceId id, string operationName, object? input = null, CallEntityOptions? options = null) =>
            run.Begin(KindOfCall, () => WithDefault<bool>(sdk.CallEntityAsync(id, operationName, input, options)), operationName);

        public override Task SignalEntityAsync(
            EntityInstanceId id, string operationName, object? input = null, SignalEntityOptions? options = null)
        {
            run.CheckSend(operationName);
            return sdk.SignalEntityAsync(id, operationName, input, options);
        }

        public override Task<IAsyncDisposable> LockEntitiesAsync(IEnumerable<EntityInstanceId> entityIds) =>
            run.Begin(WaitKind.Call, () => sdk.LockEntitiesAsync(entityIds), name: "lock");

        public override bool InCriticalSection([NotNullWhen(true)] out IReadOnlyList<EntityInstanceId>? entityIds) =>
            sdk.InCriticalSection(out entityIds);
    }
}
