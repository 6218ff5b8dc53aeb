using ActorCluster.Http;
using ActorCluster.Kv.Wire;
using ActorCluster.Workflows.Routes;
using CancelDelayed = ActorCluster.Core.Events.Topics.CancelDelayed;
using CancelWorkflow = ActorCluster.Core.Workflows.CancelWorkflow;
using ForgetStream = ActorCluster.Core.Forgetting.ForgetStream;
using Publish = ActorCluster.Core.Events.Publish;
using RaiseWorkflowEvent = ActorCluster.Core.Workflows.RaiseWorkflowEvent;
using RequireDelivery = ActorCluster.Core.Events.Groups.RequireDelivery;
using RequireStreamVersion = ActorCluster.Core.Events.Streams.RequireStreamVersion;
using StartSaga = ActorCluster.Sagas.Wire.StartSaga;
using StartWorkflow = ActorCluster.Core.Workflows.StartWorkflow;
using WorkflowStatuses = ActorCluster.Core.Workflows.WorkflowStatuses;

namespace ActorCluster.Commits;

/// <summary>A commit that <see cref="CommitMessage"/> or <see cref="CommitJson"/> has read.</summary>
internal sealed record ParsedCommit(
    IReadOnlyList<Compare> Conditions, IReadOnlyList<RequestOp> Writes, IReadOnlyList<Publish> Batches, IReadOnlyList<StartSaga> Starts)
{
    public required IReadOnlyList<StartWorkflow> WorkflowStarts { get; init; }

    public required IReadOnlyList<RequireStreamVersion> StreamConditions { get; init; }

    public required IReadOnlyList<RaiseWorkflowEvent> Raises { get; init; }

    public required IReadOnlyList<CancelDelayed> Cancellations { get; init; }

    public required IReadOnlyList<CancelWorkflow> WorkflowCancels { get; init; }

    public required IReadOnlyList<ForgetStream> Forgets { get; init; }

    /// <summary>The delivery whose event the commit acknowledges; null for none.</summary>
    public required RequireDelivery? Delivery { get; init; }

    /// <summary>If not 0, the member of that delivery asks for its next event.</summary>
    public long NextTicket { get; init; }

    /// <summary>Without a trace of its own, the workflow continues the request's.</summary>
    public static StartWorkflow StartOf(string id, string name, string? input, string? version, Core.TraceContext? trace, bool isAnew)
    {
        var replaces = isAnew ? WorkflowStatuses.Ended : default;
        var start = WorkflowsApi.StartOf(new(name, id, null, version), id) with { Input = input, Replaces = replaces };
        return trace is { } own ? start with { Trace = new(own.Parent, own.State) } : start;
    }

    public static CancelWorkflow CancelOf(string id, string? reason) =>
        new(id, string.IsNullOrEmpty(reason) ? null : reason) { IsInCommit = true };

    /// <exception cref="BadRequestException">An ID is invalid.</exception>
    public static ForgetStream ForgetOf(string topic, string key, IEnumerable<string> workflowIds) =>
        workflowIds.Select(Core.Workflows.WorkflowNames.CheckId).FirstOrDefault(each => each is not null) is { } invalid
            ? throw new BadRequestException(invalid.Message)
            : new(topic, key, [.. workflowIds]);

    /// <exception cref="BadRequestException">The commit is empty, writes a key twice, or appends to a stream that it forgets.</exception>
    public ParsedCommit Validated()
    {
        var keys = Writes.CountBy(write => write.RequestPut?.Key ?? write.RequestDeleteRange.Key);
        if (keys.FirstOrDefault(key => key.Value > 1).Key is { } twice)
        {
            throw new BadRequestException($"key '{PlainText.OneLine(twice.ToStringUtf8())}' is written twice: put or delete it once");
        }

        if (Forgets.FirstOrDefault(AppendsTo) is { } both)
        {
            throw new BadRequestException($"the commit forgets a stream of topic '{both.Topic}', and appends to it: use another topic");
        }

        var steersNoWorkflow = this is { WorkflowStarts: [], Raises: [], WorkflowCancels: [], Forgets: [] };
        return steersNoWorkflow && this is ([], [], [], []) { StreamConditions: [], Cancellations: [], Delivery: null }
            ? throw new BadRequestException("the commit is empty: give conditions, put, delete, publish, start or startWorkflows")
            : this;
    }

    private bool AppendsTo(ForgetStream stream) =>
        Batches.Any(batch => batch.Topic == stream.Topic && batch.Events.Any(each => each.Key == stream.Key));
}
