using System.Globalization;
using ActorCluster.Core;
using ActorCluster.Core.Workflows;
using ActorCluster.Telemetry;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Http.Workflows;

/// <summary>Answers the <see cref="WorkflowRoutes"/>.</summary>
internal sealed class WorkflowsApi(ClusterNode node)
{
    private const int DefaultLimit = 100;
    private const int LargestPage = 1000;

    private static readonly Rejection Replaced = new(RejectionReason.Conflict, "the history was replaced meanwhile: read it again");

    /// <summary>A start over HTTP never replaces an instance, so that a repeated request cannot run the workflow again.</summary>
    public static StartWorkflow StartOf(StartWorkflowBody body, string fallbackId) =>
        new(body.Id ?? fallbackId, body.Name, body.Input?.GetRawText())
        {
            Version = body.Version,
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
        var text = await JsonBodies.TextAsync(context);
        if (text.Length > 0 && JsonText.ProblemIn(System.Text.Encoding.UTF8.GetBytes(text)) is { } problem)
        {
            throw new BadRequestException($"the body is not JSON: {problem}");
        }

        await ChangeAsync(context, IdOf(context), new RaiseWorkflowEvent(IdOf(context), name, text.Length == 0 ? null : text));
    }

    public RequestDelegate Changing(Func<string, HttpRequest, WorkflowOperation> change) =>
        context => ChangeAsync(context, IdOf(context), change(IdOf(context), context.Request));

    public Task ListAsync(HttpContext context)
    {
        var query = new WorkflowsQuery(LimitOf(context))
        {
            Statuses = Choices.Parse<WorkflowStatus>("status", TextOf(context, "status"))?.AsSet() ?? WorkflowStatuses.All,
            Name = TextOf(context, "name"),
            IdPrefix = TextOf(context, "prefix"),
            After = TextOf(context, "after"),
        };
        return ReadAsync<WorkflowPage>(context, query, page => new WorkflowList([.. page.Workflows.Select(WorkflowReply.Of)], page.Next));
    }

    public Task ShowAsync(HttpContext context) => ReadAsync<WorkflowFound>(
        context, new WorkflowQuery(IdOf(context), WithPayloads: true), found => found.Workflow is { } info ? WorkflowReply.Of(info) : null);

    /// <summary>A position is <c>EVENTS.EDITION</c>, so that the pages of one reader never mix two histories.</summary>
    public Task HistoryAsync(HttpContext context)
    {
        var (from, edition) = TextOf(context, "after")?.Split('.', 2) switch
        {
            null => (0L, (string?)null),
            [var count, var name] when long.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var at) => (at, name),
            _ => throw new BadRequestException("after must be the next of an earlier page"),
        };
        var query = new WorkflowHistoryQuery(IdOf(context), from);
        return ReadAsync<WorkflowHistory>(context, query, page => page.Edition == (edition ?? page.Edition)
            ? new HistoryPage([.. page.Events.Select(HistoryEventReply.Of)], page.Next is { } next ? $"{next}.{page.Edition}" : null)
            : throw new CommandFailedException(Failures.Of(Replaced)));
    }

    public Task ParkedAsync(HttpContext context) => ReadAsync<ParkedWork>(
        context,
        new ParkedWorkQuery(context.Request.RouteValues.ContainsKey("id") ? IdOf(context) : null, LimitOf(context)),
        work => new ParkedList([.. work.Items.Select(item => new ParkedItemReply(item.Id, Words.Of(item.Kind), item.Name, item.Reason))]));

    public async Task WorkersAsync(HttpContext context)
    {
        var counts = (WorkflowCounts)(await node.ReadAsync(context, new WorkflowCountsQuery())).Result!;
        await ReadAsync<WorkerList>(context, new WorkersQuery(), list => new WorkersReply(
            [.. list.Workers.Where(each => !each.Worker.IsClosed).Select(WorkerReply.Of)],
            counts.Queued,
            [.. list.Unserved.Select(each => new UnservedWork(Words.Of(each.Kind), each.Name, each.Version is "" ? null : each.Version))]));
    }

    private static string IdOf(HttpContext context) => context.NameInPath("id");

    private static int LimitOf(HttpContext context) => Choices.Count(context, "limit", DefaultLimit, 1, LargestPage);

    private static string? TextOf(HttpContext context, string name) =>
        context.Request.Query[name].ToString() is { Length: > 0 } text ? text : null;

    private async Task ChangeAsync(HttpContext context, string id, WorkflowOperation change, int status = StatusCodes.Status200OK)
    {
        var outcome = await node.WorkflowService.ExecuteAsync(change, context.RequestAborted);
        await HttpReplies.WriteAsync(context, new WorkflowChangeReply(id, outcome.Changed), status);
    }

    /// <param name="context">The request.</param>
    /// <param name="query">The query.</param>
    /// <param name="replyOf">Returns null if the route's instance does not exist.</param>
    private async Task ReadAsync<T>(HttpContext context, Query query, Func<T, object?> replyOf)
        where T : QueryResult
    {
        var answer = await node.ReadAsync(context, query);
        await (answer.Result is T result && replyOf(result) is { } reply
            ? HttpReads.WriteAsync(context, answer, reply)
            : HttpReplies.FailAsync(context, new Rejection(RejectionReason.NotFound, $"workflow '{IdOf(context)}' does not exist")));
    }
}
