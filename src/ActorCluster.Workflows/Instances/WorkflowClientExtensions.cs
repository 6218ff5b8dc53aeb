using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Workflows.Instances;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;

namespace ActorCluster.Workflows;

/// <summary>
/// The calls that the Durable Task protocol lacks. They need the client of <see cref="WorkflowServices.AddWorkflowClient"/> or
/// <see cref="WorkflowServices.AddWorkflows"/>, and throw <see cref="ActorClusterException"/> if the cluster refuses them.
/// </summary>
public static class WorkflowClientExtensions
{
    /// <summary>Cancels an instance and its children. Each gets <see cref="WorkflowCanceledException"/>, cleans up, and ends.</summary>
    /// <param name="client">The client.</param>
    /// <param name="instanceId">The instance, which must exist.</param>
    /// <param name="reason">Becomes part of the instance's failure.</param>
    /// <param name="cancellation">Ends the wait for the response.</param>
    /// <returns>False if the instance has ended or was canceled before. The call does not wait for the cleanup.</returns>
    public static async Task<bool> CancelInstanceAsync(
        this DurableTaskClient client, string instanceId, string? reason = null, CancellationToken cancellation = default)
    {
        var request = new ApiRequest(HttpMethod.Post, $"{PathOf(instanceId)}/cancel?reason={Uri.EscapeDataString(reason ?? "")}");
        var reply = await Own(client).Calls.SendAsync(request, Repetition.Idempotent, cancellation).ConfigureAwait(false);
        return reply.Read<int>("changed") > 0;
    }

    /// <summary>Ends the warning and the alert about a failed instance. The instance stays as it is.</summary>
    /// <param name="client">The client.</param>
    /// <param name="instanceId">The instance, which must exist.</param>
    /// <param name="reason">For the audit trail.</param>
    /// <param name="cancellation">Ends the wait for the response.</param>
    /// <returns>False if the instance has no failure that needs an operator.</returns>
    public static async Task<bool> DismissFailureAsync(
        this DurableTaskClient client, string instanceId, string? reason = null, CancellationToken cancellation = default)
    {
        var request = new ApiRequest(HttpMethod.Post, $"{PathOf(instanceId)}/dismiss?reason={Uri.EscapeDataString(reason ?? "")}");
        var reply = await Own(client).Calls.SendAsync(request, Repetition.Idempotent, cancellation).ConfigureAwait(false);
        return reply.Read<int>("changed") > 0;
    }

    /// <summary>Raises an event, and in the same log entry first starts the instance if it is missing or has ended.</summary>
    /// <remarks>
    /// An instance that ends without reading the event drops it. The client's converter must write JSON. The values pass no gRPC
    /// interceptor.
    /// </remarks>
    /// <param name="client">The client.</param>
    /// <param name="workflow">The workflow. An instance of another one with the same ID is a conflict.</param>
    /// <param name="instanceId">The instance.</param>
    /// <param name="eventName">The event's name.</param>
    /// <param name="eventData">The event's data.</param>
    /// <param name="input">The input of a new instance.</param>
    /// <param name="options">The version and tags of a new instance. No other option may be set.</param>
    /// <param name="cancellation">Ends the wait for the response.</param>
    /// <returns>Whether the call has started the instance.</returns>
    public static async Task<bool> StartOrSignalAsync(
        this DurableTaskClient client, TaskName workflow, string instanceId, string eventName, object? eventData = null,
        object? input = null, StartOrchestrationOptions? options = null, CancellationToken cancellation = default)
    {
        if (options is not (null or { InstanceId: null, StartAt: null, DedupeStatuses: null }))
        {
            throw new ArgumentException("these options can only have a version and tags", nameof(options));
        }

        var own = Own(client);
        var body = Json.Of(new
        {
            name = workflow.Name,
            @event = eventName,
            data = JsonOf(eventData),
            input = JsonOf(input),
            version = options?.Version?.Version ?? own.Options.DefaultVersion,
            tags = own.WithHeaders(options)?.Tags,
        });
        var request = new ApiRequest(HttpMethod.Post, $"{PathOf(instanceId)}/start-or-signal", body);
        var reply = await own.Calls.SendAsync(request, Repetition.OnlyIfNotDone, cancellation).ConfigureAwait(false);
        return reply.Read<bool>("isStarted");

        JsonElement? JsonOf(object? value) =>
            own.Options.DataConverter.Serialize(value) is { } text ? JsonElement.Parse(text, NodeCalls.AnyDepth) : null;
    }

    /// <summary>Lists the instances that a filter matches, the newest first, without inputs, outputs and failures.</summary>
    public static IAsyncEnumerable<OrchestrationMetadata> ListInstancesAsync(
        this DurableTaskClient client, InstanceFilter? filter = null, CancellationToken cancellation = default) =>
        Own(client).Calls.Pinned().ListAsync($"/v1/workflows?{filter?.ToQuery()}", "workflows", cancellation).Select(MetadataOf);

    /// <summary>Counts the instances that a filter matches. It reads each instance within the filter's status and times of start.</summary>
    public static async Task<long> CountInstancesAsync(
        this DurableTaskClient client, InstanceFilter? filter = null, CancellationToken cancellation = default)
    {
        var counts = await WorkflowCounting.ByStatusAsync(Own(client).Calls, filter?.ToQuery() ?? "", cancellation).ConfigureAwait(false);
        return counts.Values.Sum();
    }

    /// <summary>Overrides those values of a limit that are set. They outlast deployments, until <see cref="ResetLimitAsync"/>.</summary>
    public static Task SetLimitAsync(
        this DurableTaskClient client, LimitTarget target, string name, FlowLimit limit, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(limit);
        return ChangeAsync(client, new(HttpMethod.Post, PathOf(target, name), Json.Of(limit)), cancellation);
    }

    /// <summary>Returns a limit to the values that workers declare.</summary>
    public static Task ResetLimitAsync(
        this DurableTaskClient client, LimitTarget target, string name, CancellationToken cancellation = default) =>
        ChangeAsync(client, new(HttpMethod.Post, $"{PathOf(target, name)}/reset"), cancellation);

    /// <summary>Lets no further attempt of an activity, or instance of a workflow, begin. Running work goes on.</summary>
    public static Task PauseAsync(
        this DurableTaskClient client, LimitTarget target, string name, CancellationToken cancellation = default) =>
        ChangeAsync(client, new(HttpMethod.Post, $"{PathOf(target, name)}/pause"), cancellation);

    /// <summary>Ends the pause of an activity or a workflow.</summary>
    public static Task ResumeAsync(
        this DurableTaskClient client, LimitTarget target, string name, CancellationToken cancellation = default) =>
        ChangeAsync(client, new(HttpMethod.Post, $"{PathOf(target, name)}/resume"), cancellation);

    private static Task ChangeAsync(DurableTaskClient client, ApiRequest request, CancellationToken cancellation) =>
        Own(client).Calls.SendAsync(request, Repetition.Idempotent, cancellation);

    private static string PathOf(string instanceId)
    {
        ArgumentException.ThrowIfNullOrEmpty(instanceId);
        return $"/v1/workflows/{ApiRequest.Escape("workflow", instanceId)}";
    }

    private static string PathOf(LimitTarget target, string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return $"/v1/workflow-limits/{Json.WordOf(target)}/{ApiRequest.Escape(Json.WordOf(target), name)}";
    }

    private static ScopedTaskClient Own(DurableTaskClient client) => client as ScopedTaskClient
        ?? throw new ArgumentException("this call needs the client of AddWorkflows() or AddWorkflowClient()", nameof(client));

    private static OrchestrationMetadata MetadataOf(JsonElement json) => new(json.Text("name")!, json.Text("id")!)
    {
        RuntimeStatus = Json.ParseWord<OrchestrationRuntimeStatus>(json.Text("status")),
        CreatedAt = json.Read<DateTimeOffset>("createdAt"),
        LastUpdatedAt = json.Read<DateTimeOffset>("updatedAt"),
        Tags = json.Optional("tags")?.Read<Dictionary<string, string>>() ?? [],
    };
}
