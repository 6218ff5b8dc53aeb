using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire;
using ActorCluster.Workflows.Failures;
using ActorCluster.Workflows.Transport;
using ActorCluster.Workflows.Values;
using DurableTask.Core.History;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Client.Entities;
using Microsoft.DurableTask.Client.Grpc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActorCluster.Workflows.Instances;

/// <summary>The SDK's sealed gRPC client, with queries that stay in their space: see <see cref="ScopedPages{T}"/>.</summary>
internal sealed class ScopedTaskClient(string name, IServiceProvider services) : DurableTaskClient(name)
{
    private readonly GrpcDurableTaskClient _inner = ActivatorUtilities.CreateInstance<GrpcDurableTaskClient>(services, name);

    /// <summary>For the calls that the Durable Task protocol lacks.</summary>
    internal ClusterCalls Calls => services.GetRequiredService<ClusterChannel>().Calls!;

    internal GrpcDurableTaskClientOptions Options => services.GetRequiredService<IOptionsMonitor<GrpcDurableTaskClientOptions>>().Get(Name);

    public override DurableEntityClient Entities => field ??= new ScopedEntityClient(_inner.Entities);

    public override AsyncPageable<OrchestrationMetadata> GetAllInstancesAsync(OrchestrationQuery? filter = null) =>
        new ScopedPages<OrchestrationMetadata>(_inner.GetAllInstancesAsync(filter));

    public override Task<string> ScheduleNewOrchestrationInstanceAsync(
        TaskName orchestratorName, object? input = null, StartOrchestrationOptions? options = null,
        CancellationToken cancellation = default) =>
        _inner.ScheduleNewOrchestrationInstanceAsync(orchestratorName, input, WithHeaders(options), cancellation);

    public override Task RaiseEventAsync(
        string instanceId, string eventName, object? eventPayload = null, CancellationToken cancellation = default) =>
        _inner.RaiseEventAsync(instanceId, eventName, eventPayload, cancellation);

    public override Task TerminateInstanceAsync(
        string instanceId, TerminateInstanceOptions? options = null, CancellationToken cancellation = default) =>
        _inner.TerminateInstanceAsync(instanceId, options, cancellation);

    public override Task SuspendInstanceAsync(string instanceId, string? reason = null, CancellationToken cancellation = default) =>
        _inner.SuspendInstanceAsync(instanceId, reason, cancellation);

    public override Task ResumeInstanceAsync(string instanceId, string? reason = null, CancellationToken cancellation = default) =>
        _inner.ResumeInstanceAsync(instanceId, reason, cancellation);

    public override Task<OrchestrationMetadata?> GetInstancesAsync(
        string instanceId, bool getInputsAndOutputs = false, CancellationToken cancellation = default) =>
        _inner.GetInstancesAsync(instanceId, getInputsAndOutputs, cancellation);

    public override Task<OrchestrationMetadata> WaitForInstanceStartAsync(
        string instanceId, bool getInputsAndOutputs = false, CancellationToken cancellation = default) =>
        _inner.WaitForInstanceStartAsync(instanceId, getInputsAndOutputs, cancellation);

    public override Task<OrchestrationMetadata> WaitForInstanceCompletionAsync(
        string instanceId, bool getInputsAndOutputs = false, CancellationToken cancellation = default) =>
        _inner.WaitForInstanceCompletionAsync(instanceId, getInputsAndOutputs, cancellation);

    public override Task<Page<string>> ListInstanceIdsAsync(
        IEnumerable<OrchestrationRuntimeStatus>? runtimeStatus = null, DateTimeOffset? completedTimeFrom = null,
        DateTimeOffset? completedTimeTo = null, int pageSize = OrchestrationQuery.DefaultPageSize, string? lastInstanceKey = null,
        CancellationToken cancellation = default) =>
        _inner.ListInstanceIdsAsync(runtimeStatus, completedTimeFrom, completedTimeTo, pageSize, lastInstanceKey, cancellation);

    public override async Task<PurgeResult> PurgeInstanceAsync(
        string instanceId, PurgeInstanceOptions? options = null, CancellationToken cancellation = default)
    {
        var purging = _inner.PurgeInstanceAsync(instanceId, options, cancellation);
        await ClientFailures.KeepConflictAsync(purging).ConfigureAwait(false);
        return await purging.ConfigureAwait(false);
    }

    public override Task<PurgeResult> PurgeAllInstancesAsync(
        PurgeInstancesFilter filter, PurgeInstanceOptions? options = null, CancellationToken cancellation = default) =>
        _inner.PurgeAllInstancesAsync(filter, options, cancellation);

    public override Task<string> RestartAsync(
        string instanceId, bool restartWithNewInstanceId = false, CancellationToken cancellation = default) =>
        _inner.RestartAsync(instanceId, restartWithNewInstanceId, cancellation);

    public override Task RewindInstanceAsync(string instanceId, string reason, CancellationToken cancellation = default) =>
        ClientFailures.KeepConflictAsync(_inner.RewindInstanceAsync(instanceId, reason, cancellation));

    public override Task<IList<HistoryEvent>> GetOrchestrationHistoryAsync(string instanceId, CancellationToken cancellation = default) =>
        _inner.GetOrchestrationHistoryAsync(instanceId, cancellation);

    public override ValueTask DisposeAsync() => _inner.DisposeAsync();

    /// <exception cref="System.Text.Json.JsonException">The host's defaults refuse the value.</exception>
    internal void Check(DeclaredValue value)
    {
        if (Options.DataConverter is IOwnConverter { Serializer: { } serializer })
        {
            DeclaredTypes.Check(value, serializer);
        }
    }

    /// <summary>Adds the headers that a new instance passes on.</summary>
    internal StartOrchestrationOptions? WithHeaders(StartOrchestrationOptions? options)
    {
        if (EventHeaders.Of(Calls).Collect()?.PassedOn is not { Count: > 0 } headers)
        {
            return options;
        }

        var tags = options?.Tags?.ToDictionary() ?? [];
        HeaderTags.Add(tags, headers);
        return (options ?? new()) with { Tags = tags };
    }
}
