using System.Diagnostics.CodeAnalysis;
using ActorCluster.Workflows.Compensation;
using ActorCluster.Workflows.Items;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Entities;

namespace ActorCluster.Workflows.Tasks;

/// <summary>The context that the code of a workflow gets. It shows each wait to a <see cref="TurnWatch"/>.</summary>
internal sealed class WatchedContext(TaskOrchestrationContext inner, TurnWatch watch, SignalReader signals) : ForwardingContext(inner)
{
    public TurnWatch Watch => watch;

    public override TaskOrchestrationEntityFeature Entities => field ??= new WatchedEntities(Inner.Entities, watch);

    public override Task<T> CallActivityAsync<T>(TaskName name, object? input = null, TaskOptions? options = null) =>
        watch.Begin(() => Inner.CallActivityAsync<T>(name, input, options));

    public override Task<T> CallSubOrchestratorAsync<T>(TaskName orchestratorName, object? input = null, TaskOptions? options = null) =>
        watch.Begin(() => Inner.CallSubOrchestratorAsync<T>(orchestratorName, input, options));

    public override Task CreateTimer(DateTime fireAt, CancellationToken cancellationToken) =>
        watch.BeginTimer(token => signals.HoldAsync(Inner.CreateTimer(fireAt, token)), cancellationToken);

    public override Task<T> WaitForExternalEvent<T>(string eventName, CancellationToken cancellationToken = default)
    {
        if (OrchestratorState.CancelEvent.Equals(eventName, StringComparison.OrdinalIgnoreCase))
        {
            return watch.Begin(() => Inner.WaitForExternalEvent<T>(eventName, cancellationToken));
        }

        return watch.Begin(() => signals.ReadAsync<T>(eventName, cancellationToken));
    }

    /// <inheritdoc cref="SignalReader.ConvertAsync{T}(string, string)"/>
    public Task<(bool IsKept, T Value)> ConvertSignalAsync<T>(string name, string? text) =>
        watch.Begin(() => signals.ConvertAsync<T>(name, text));

    public override void SendEvent(string instanceId, string eventName, object payload)
    {
        if (watch.AdmitStep())
        {
            Inner.SendEvent(instanceId, eventName, payload);
        }
    }

    public override void ContinueAsNew(object? newInput = null, bool preserveUnprocessedEvents = true)
    {
        CheckState(newInput);
        base.ContinueAsNew(newInput, preserveUnprocessedEvents);
    }

    public override void ContinueAsNew(ContinueAsNewOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        CheckState(options.NewInput);
        base.ContinueAsNew(options);
    }

    private static void CheckState(object? input) => RunningTurn.Current?.Values?.CheckState(RunningTurn.Current, input);

    private sealed class WatchedEntities(TaskOrchestrationEntityFeature inner, TurnWatch watch) : TaskOrchestrationEntityFeature
    {
        public override Task<T> CallEntityAsync<T>(
            EntityInstanceId id, string operationName, object? input = null, CallEntityOptions? options = null) =>
            watch.Begin(() => inner.CallEntityAsync<T>(id, operationName, input, options));

        public override Task CallEntityAsync(
            EntityInstanceId id, string operationName, object? input = null, CallEntityOptions? options = null) =>
            watch.Begin(() => inner.CallEntityAsync(id, operationName, input, options));

        public override Task SignalEntityAsync(
            EntityInstanceId id, string operationName, object? input = null, SignalEntityOptions? options = null) =>
            watch.Begin(() => inner.SignalEntityAsync(id, operationName, input, options));

        public override Task<IAsyncDisposable> LockEntitiesAsync(IEnumerable<EntityInstanceId> entityIds) =>
            watch.Begin(() => inner.LockEntitiesAsync(entityIds));

        public override bool InCriticalSection([NotNullWhen(true)] out IReadOnlyList<EntityInstanceId>? entityIds) =>
            inner.InCriticalSection(out entityIds);
    }
}
