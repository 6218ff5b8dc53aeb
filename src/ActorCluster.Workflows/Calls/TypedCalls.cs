using ActorCluster.Client;
using ActorCluster.Workflows.Calls;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;

namespace ActorCluster.Workflows;

/// <summary>
/// Calls activities and workflows by their class, so that a wrong input or result does not compile:
/// <c>await context.Activity&lt;Charge&gt;().CallAsync(bill)</c>. They leave the same history as the SDK's calls by name.
/// </summary>
public static class TypedCalls
{
    private const string OwnIdTag = "actorcluster.own-id";

    /// <summary>Names an activity that is registered with <c>AddActivity&lt;TActivity&gt;()</c>.</summary>
    public static ITaskHandle<TaskOrchestrationContext, TActivity> Activity<TActivity>(this TaskOrchestrationContext context)
        where TActivity : ITaskActivity => Handle<TaskOrchestrationContext, TActivity>(context);

    /// <summary>Names a child workflow that is registered with <c>AddOrchestrator&lt;TWorkflow&gt;()</c>.</summary>
    public static ITaskHandle<TaskOrchestrationContext, TWorkflow> Workflow<TWorkflow>(this TaskOrchestrationContext context)
        where TWorkflow : ITaskOrchestrator => Handle<TaskOrchestrationContext, TWorkflow>(context);

    /// <summary>Names a workflow that the client starts.</summary>
    public static ITaskHandle<DurableTaskClient, TWorkflow> Workflow<TWorkflow>(this DurableTaskClient client)
        where TWorkflow : ITaskOrchestrator => Handle<DurableTaskClient, TWorkflow>(client);

    /// <summary>Names a workflow that the commit starts.</summary>
    public static ITaskHandle<AtomicCommit, TWorkflow> Workflow<TWorkflow>(this AtomicCommit commit)
        where TWorkflow : ITaskOrchestrator => Handle<AtomicCommit, TWorkflow>(commit);

    /// <summary>Runs the activity, and returns its result.</summary>
    /// <exception cref="TaskFailedException">Its last attempt has failed.</exception>
    public static Task<TOutput> CallAsync<TInput, TOutput>(
        this ITaskHandle<TaskOrchestrationContext, TaskActivity<TInput, TOutput>> activity, TInput input, TaskOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(activity);
        return activity.Caller.CallActivityAsync<TOutput>(activity.Name, TypedValues.InTurn(input), WithVersion(options, activity.Version));
    }

    /// <summary>Runs the workflow as a child, and returns its result. <see cref="SubOrchestrationOptions"/> can give it an ID.</summary>
    /// <remarks>The child replaces an ended instance with that ID only if this workflow's instance has started that one too.</remarks>
    /// <exception cref="TaskFailedException">The child has failed or was terminated, or its ID is taken.</exception>
    public static Task<TOutput> CallAsync<TInput, TOutput>(
        this ITaskHandle<TaskOrchestrationContext, TaskOrchestrator<TInput, TOutput>> child, TInput input, TaskOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(child);
        if (options is SubOrchestrationOptions { InstanceId: not null })
        {
            options = options.WithTag(OwnIdTag, "true");
        }

        return child.Caller.CallSubOrchestratorAsync<TOutput>(child.Name, TypedValues.InTurn(input), WithVersion(options, child.Version));
    }

    /// <summary>
    /// Starts an instance, and returns its ID. An ID runs once for as long as its instance is kept: a repeat with the same input starts
    /// nothing, and returns the ID.
    /// </summary>
    /// <param name="workflow">The workflow.</param>
    /// <param name="input">The instance's input.</param>
    /// <param name="options">
    /// The instance's ID, tags and time of start. With <c>WithDedupeStatuses</c>, the call replaces an instance that has any other status.
    /// </param>
    /// <param name="cancellation">Ends the wait for the response.</param>
    /// <exception cref="DurableTask.Core.Exceptions.OrchestrationAlreadyExistsException">The ID has another workflow or input.</exception>
    public static Task<string> StartAsync<TInput, TOutput>(
        this ITaskHandle<DurableTaskClient, TaskOrchestrator<TInput, TOutput>> workflow, TInput input,
        StartOrchestrationOptions? options = null, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(workflow);
        var client = workflow.Caller;
        TypedValues.In(client, input);
        options = WithVersion(options, workflow.Version);
        return options is { InstanceId.Length: > 0, DedupeStatuses: null }
            ? SingleStart.RunAsync(client, workflow.Name, input, options, cancellation)
            : client.ScheduleNewOrchestrationInstanceAsync(workflow.Name, input, options, cancellation);
    }

    /// <summary>As <see cref="WorkflowClientExtensions.StartOrSignalAsync"/>. Returns whether the call has started the instance.</summary>
    public static Task<bool> StartOrSignalAsync<TInput, TOutput, TValue>(
        this ITaskHandle<DurableTaskClient, TaskOrchestrator<TInput, TOutput>> workflow, TInput input, string instanceId,
        WorkflowSignal<TValue> signal, TValue value, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(workflow);
        ArgumentNullException.ThrowIfNull(signal);
        var options = WithVersion(default(StartOrchestrationOptions), workflow.Version);
        var client = workflow.Caller;
        return client.StartOrSignalAsync(
            workflow.Name, instanceId, signal.Name, TypedValues.In(client, value), TypedValues.In(client, input), options, cancellation);
    }

    /// <summary>As <see cref="AtomicCommit.StartWorkflow(string, object?, string?, string?)"/>. Returns the commit.</summary>
    public static AtomicCommit Start<TInput, TOutput>(
        this ITaskHandle<AtomicCommit, TaskOrchestrator<TInput, TOutput>> workflow, TInput input, string? id = null)
    {
        ArgumentNullException.ThrowIfNull(workflow);
        return workflow.Caller.StartWorkflow(workflow.Name.Name, TypedValues.In(workflow.Caller, input), id, workflow.Version);
    }

    /// <summary>As <see cref="AtomicCommit.StartWorkflowAnew"/>. Returns the commit.</summary>
    public static AtomicCommit StartAnew<TInput, TOutput>(
        this ITaskHandle<AtomicCommit, TaskOrchestrator<TInput, TOutput>> workflow, TInput input, string id)
    {
        ArgumentNullException.ThrowIfNull(workflow);
        return workflow.Caller.StartWorkflowAnew(workflow.Name.Name, TypedValues.In(workflow.Caller, input), id, workflow.Version);
    }

    /// <summary>A class that declares a version is called in that version, unless the options name another.</summary>
    internal static TaskOptions? WithVersion(TaskOptions? options, string? version) =>
        version is null || options?.Version is not null ? options : (options ?? new()) with { Version = version };

    private static StartOrchestrationOptions? WithVersion(StartOrchestrationOptions? options, string? version) =>
        version is null || options?.Version is not null ? options : (options ?? new()) with { Version = version };

    private static TaskHandle<TCaller, TTask> Handle<TCaller, TTask>(TCaller caller)
    {
        ArgumentNullException.ThrowIfNull(caller);
        return new(caller);
    }
}
