using System.Globalization;
using System.Text.Json;
using ActorCluster.Core;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Http;
using ActorCluster.Telemetry;
using ActorCluster.Workflows.Protocol;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Workflows.Routes.WorkflowRequest;

namespace ActorCluster.Workflows.Routes;

/// <summary>Answers the <see cref="WorkflowRoutes"/>.</summary>
internal sealed class WorkflowsApi(IReplica replica, WorkflowService service)
{
    private static readonly Rejection Replaced = new(RejectionReason.Conflict, "the history was replaced meanwhile: read it again");

    public WorkflowChanges Changes => new(service);

    public LimitsApi Limits => new(replica, service);

    /// <summary>A start over HTTP never replaces an instance, so that a repeated request cannot run the workflow again.</summary>
    public static StartWorkflow StartOf(StartWorkflowBody body, string fallbackId) =>
        new(body.Id ?? fallbackId, body.Name, body.Input?.GetRawText())
        {
            Version = body.Version,
            Tags = body.Tags?.ToDictionary(tag => tag.Key, tag => tag.Value ?? ""),
            Trace = Traces.Current is { } trace ? new(trace.Parent, trace.State) : null,
            Replaces = WorkflowStatuses.None,
        };

    public async Task StartAsync(HttpContext context)
    {
        var start = StartOf(await context.BodyAsync<StartWorkflowBody>(), $"{Guid.CreateVersion7():N}");
        await ChangeAsync(context, start.Id, start, StatusCodes.Status201Created);
    }

    public async Task SignalAsync(HttpContext context)
    {
        var name = TextOf(context, "name") ?? throw new BadRequestException("give the event's name in the query parameter name");
        await ChangeAsync(context, IdOf(context), new RaiseWorkflowEvent(IdOf(context), name, await JsonOfAsync(context)));
    }

    public async Task StartOrSignalAsync(HttpContext context)
    {
        var body = await context.BodyAsync<StartOrSignalBody>();
        var start = StartOf(new(body.Name, Id: null, body.Input, body.Version, body.Tags), IdOf(context));
        var outcome = await service.ExecuteAsync(new StartOrSignal(body.Event, body.Data?.GetRawText(), start), context.RequestAborted);
        await HttpReplies.WriteAsync(context, new StartOrSignalReply(start.Id, IsStarted: outcome.Changed > 0));
    }

    public async Task RestartAsync(HttpContext context)
    {
        var id = await service.RestartAsync(IdOf(context), FlagOf(context, "newId"), hub: "", context.RequestAborted);
        await HttpReplies.WriteAsync(context, new WorkflowChangeReply(id, Changed: 1));
    }

    public RequestDelegate Changing(Func<string, HttpContext, WorkflowOperation> change) =>
        context => ChangeAsync(context, IdOf(context), change(IdOf(context), context));

    public Task ListAsync(HttpContext context)
    {
        var query = FilterOf(context, service.Time);
        query = query with { Waits = query.FiltersByWaits ? WaitDepth.ForChange with { Shown = 1 } : WaitDepth.ForList };
        return ReadAsync<WorkflowPage>(context, query, page => new WorkflowList([.. page.Workflows.Select(WorkflowReply.Of)], page.Next));
    }

    public Task CountAsync(HttpContext context)
    {
        var query = FilterOf(context, service.Time);
        query = query with { OnlyCounts = true, Waits = query.FiltersByWaits ? WaitDepth.ForChange : null };
        return ReadAsync<WorkflowPage>(context, query, page => new WorkflowCountReply(
            page.Counts.Values.Sum(), page.Counts.ToDictionary(each => Words.Of(each.Key), each => each.Value), page.Next));
    }

    public Task ShowAsync(HttpContext context) => ReadAsync<WorkflowFound>(
        context,
        new WorkflowQuery(IdOf(context), WithPayloads: true) { Waits = DepthOf(context) },
        found => found.Workflow is { } info ? WorkflowReply.Of(info) : null);

    public Task HistoryAsync(HttpContext context) =>
        ReadHistoryAsync(context, (page, next) => new HistoryPage([.. page.Events.Select(HistoryEventReply.Of)], next));

    /// <summary>The events are those that a worker gets.</summary>
    public Task ExportAsync(HttpContext context) => ReadHistoryAsync(context, (page, next) =>
    {
        var events = HistoryEvents.ForWorker(page.Events, new() { InstanceId = IdOf(context), ExecutionId = page.ExecutionId });
        return new ExportPage([.. events.Select(JsonOf)], page.IsRewinding, next, page.Defaults);
    });

    public Task ListEntitiesAsync(HttpContext context)
    {
        var query = new EntitiesQuery(LimitOf(context))
        {
            IdPrefix = TextOf(context, "prefix") ?? "",
            OnlyLocked = FlagOf(context, "locked"),
            WithStateless = true,
            WithWaits = true,
            After = TextOf(context, "after"),
        };
        return ReadAsync<EntityPage>(context, query, page => new EntityList([.. page.Entities.Select(EntityReply.Of)], page.Next));
    }

    public Task ShowEntityAsync(HttpContext context)
    {
        if (WorkflowNames.CheckEntityId(IdOf(context)) is { } rejection)
        {
            throw new BadRequestException(rejection.Message);
        }

        var depth = DepthOf(context);
        return ReadAsync<EntityPage>(
            context,
            new EntityQuery(IdOf(context), WithState: true) { Waits = depth },
            page => page.Entities is [var one] ? EntityReply.Of(one) with { LockedBy = depth.HidesOthers ? null : one.LockedBy } : null);
    }

    public Task ParkedAsync(HttpContext context) => ReadAsync<ParkedWork>(
        context,
        new ParkedWorkQuery(context.Request.RouteValues.ContainsKey("id") ? IdOf(context) : null, LimitOf(context)),
        work => new ParkedList([.. work.Items.Select(item => new ParkedItemReply(item.Id, Words.Of(item.Kind), item.Name, item.Reason))]));

    public async Task WorkersAsync(HttpContext context)
    {
        var counts = (WorkflowCounts)(await replica.ReadAsync(context, new WorkflowCountsQuery())).Result!;
        var ages = (WorkAges)(await replica.ReadAsync(context, new WorkAgesQuery())).Result!;
        await ReadAsync<WorkerList>(context, new WorkersQuery(), list => new WorkersReply(
            [.. list.Workers.Where(each => !each.Worker.IsClosed).Select(WorkerReply.Of)],
            counts.Queued,
            [.. list.Unserved.Select(each => new UnservedWork(Words.Of(each.Kind), each.Name, each.Version is "" ? null : each.Version))],
            [.. ages.Queues.Select(QueueReply.Of)]));
    }

    private static JsonElement JsonOf(IMessage message) =>
        JsonElement.Parse(JsonFormatter.Default.Format(message), Client.Wire.NodeCalls.AnyDepth);

    /// <summary>A position is <c>EVENTS.EDITION</c>, so that the pages of one reader never mix two histories.</summary>
    private Task ReadHistoryAsync(HttpContext context, Func<WorkflowHistory, string?, object> replyOf)
    {
        var (from, edition) = TextOf(context, "after")?.Split('.', 2) switch
        {
            null => (0L, (string?)null),
            [var count, var name] when long.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var at) => (at, name),
            _ => throw new BadRequestException("after must be the next of an earlier page"),
        };
        var query = new WorkflowHistoryQuery(IdOf(context), from);
        return ReadAsync<WorkflowHistory>(context, query, page => page.Edition == (edition ?? page.Edition)
            ? replyOf(page, page.Next is { } next ? $"{next}.{page.Edition}" : null)
            : throw new CommandFailedException(Failures.Of(Replaced)));
    }

    private async Task ChangeAsync(HttpContext context, string id, WorkflowOperation change, int status = StatusCodes.Status200OK)
    {
        var outcome = await service.ExecuteAsync(change, context.RequestAborted);
        await HttpReplies.WriteAsync(context, new WorkflowChangeReply(id, outcome.Changed), status);
    }

    /// <param name="context">The request.</param>
    /// <param name="query">The query.</param>
    /// <param name="replyOf">Returns null if the route's instance does not exist.</param>
    private async Task ReadAsync<T>(HttpContext context, Query query, Func<T, object?> replyOf)
        where T : QueryResult
    {
        var answer = await replica.ReadAsync(context, query);
        await (answer.Result is T result && replyOf(result) is { } reply
            ? HttpReads.WriteAsync(context, answer, reply)
            : HttpReplies.FailAsync(context, NotFound(IdOf(context))));
    }
}
