using System.Globalization;
using ActorCluster.Access;
using ActorCluster.AppTables;
using ActorCluster.Core;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Timelines;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Steps;
using ActorCluster.Http;
using ActorCluster.Routing;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Routes;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Timelines;

/// <summary>The routes of timelines. The first read has the caller's level, and the others read this node's state after it.</summary>
internal sealed class TimelinesApi(IReplica replica, AccessGate gate, Func<List<KnownTable>> tables, string traceUrl)
{
    private static readonly QueryParameter Effects = new("effects", typeof(bool)) { Description = "false: only the chain of causes" };

    public static void Declare(HttpRoutes<TimelinesApi> web)
    {
        var readsTopic = AccessRule.Needs(KeyAccess.Read, "+topics/{topic}");
        web.Strict("GET", "/v1/topics/{topic}/events/{offset}/timeline", api => api.OfEventAsync, readsTopic, Audited.No,
            new("explainEvent", "Shows an event's causes and effects", typeof(TimelineReply)) { Query = [Effects], IsRead = true });
        web.Strict("GET", "/v1/workflows/{id}/timeline", api => api.OfWorkflowAsync, AccessRule.Request(CheckInstanceAsync), Audited.No,
            new("explainWorkflow", "Shows an instance's causes and effects", typeof(TimelineReply)) { Query = [Effects], IsRead = true });
        web.Strict("GET", "/v1/topics/{topic}/stream/timeline", api => api.OfStreamAsync, readsTopic, Audited.No,
            new("explainStream", "Shows a stream's workflows, and where each group and table stands with it", typeof(TimelineReply))
            {
                Query = [QueryParameter.Required("key")],
                IsRead = true,
            });
        web.Strict("GET", "/v1/workflows/{id}/steps", api => api.StepsAsync, AccessRule.Request(CheckInstanceAsync), Audited.No,
            new("getWorkflowSteps", "Reads a page of an instance's steps", typeof(StepPage)) { Query = ["after"], IsRead = true });
        web.Strict("GET", "/v1/topics/{topic}/groups/{group}/dead-letters", api => api.DeadLettersAsync, readsTopic, Audited.No,
            new("listDeadLetters", "Lists a group's open dead letters", typeof(DeadLetterPage)) { Query = ["after"], IsRead = true });
    }

    private static ValueTask CheckInstanceAsync(Caller caller, HttpContext context) =>
        WorkflowPermissions.RequireInstanceAsync(caller, KeyAccess.Read, WorkflowRequest.IdOf(context));

    private static long AfterOf(HttpContext context) => context.Request.Query["after"].ToString() switch
    {
        "" => 0,
        var text when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) => number,
        _ => throw new BadRequestException("after must be the next of an earlier page"),
    };

    private static async Task WriteAsync(HttpContext context, ReadAnswer first, TimelineSource source, TimelineStep subject)
    {
        var withEffects = QueryParameters.Flag(context.Request, Effects.Name) ?? true;
        await HttpReads.WriteAsync(context, first, await Timeline.OfAsync(source, subject, withEffects));
    }

    private async Task OfEventAsync(HttpContext context)
    {
        var topic = context.NameInPath("topic");
        if (!long.TryParse(context.RouteValue("offset"), NumberStyles.None, CultureInfo.InvariantCulture, out var offset) || offset < 1)
        {
            throw new BadRequestException("the offset must be a whole number from 1 on");
        }

        var first = await replica.ReadAsync(context, new TopicStatusQuery(topic));
        var source = SourceOf(context);
        var subject = await EventStep.FindAsync(source, topic, offset);
        if (subject is { Exists: true })
        {
            await WriteAsync(context, first, source, subject);
            return;
        }

        var problem = subject?.Item.Error ?? $"topic '{topic}' has no event at offset {offset}: it was removed, or is not published yet";
        await HttpReplies.FailAsync(context, first.Rejection ?? new Rejection(RejectionReason.NotFound, problem));
    }

    private async Task OfWorkflowAsync(HttpContext context)
    {
        var id = WorkflowRequest.IdOf(context);
        var first = await replica.ReadAsync(context, new WorkflowQuery(id, WithPayloads: false));
        var source = SourceOf(context);
        var subject = await WorkflowStep.FindAsync(source, id);
        await (subject is null ? HttpReplies.FailAsync(context, WorkflowNames.NotFound(id)) : WriteAsync(context, first, source, subject));
    }

    private async Task OfStreamAsync(HttpContext context)
    {
        var query = context.Request.Query["key"] is [{ Length: > 0 } key]
            ? StreamTimeline.LatestOf(context.NameInPath("topic"), key)
            : throw new BadRequestException("give the query parameter key, once");
        await ReadAsync<StreamPage>(context, query, async latest => await StreamTimeline.OfAsync(SourceOf(context), query, latest));
    }

    private Task StepsAsync(HttpContext context)
    {
        var from = (int)Math.Min(AfterOf(context), int.MaxValue - StepList.StepsPerPage);
        var query = new StepsQuery(WorkflowRequest.IdOf(context), from, StepList.StepsPerPage);
        return ReadAsync<FoundSteps>(context, query, async found => await StepList.OfAsync(SourceOf(context), query, found));
    }

    private Task DeadLettersAsync(HttpContext context)
    {
        var topic = context.NameInPath("topic");
        var query = new DeadLettersQuery(topic, context.NameInPath("group"), AfterOf(context), DeadLetterList.LettersPerPage + 1);
        return ReadAsync<OpenLetters>(context, query, async found => await DeadLetterList.OfAsync(SourceOf(context), topic, found));
    }

    private async Task ReadAsync<T>(HttpContext context, Query query, Func<T, Task<object>> replyOf)
        where T : QueryResult
    {
        var first = await replica.ReadAsync(query, HttpReads.LevelOf(context), context.RequestAborted);
        if (first.Rejection is { } refused)
        {
            throw new CommandFailedException(Failures.Of(refused));
        }

        var reply = await replyOf((T)first.Result!);
        ReadHeaders.Prove(context.Response.Headers, first);
        await HttpReads.WriteAsync(context, first, reply);
    }

    private TimelineSource SourceOf(HttpContext context) =>
        new(query => AskAsync(query, context.RequestAborted), gate.GrantsOf(context), traceUrl)
        {
            HidesReasons = gate.HidesSpaceDetails(context),
            Tables = tables(),
        };

    private async Task<QueryResult?> AskAsync(Query query, CancellationToken cancellation)
    {
        var answer = await replica.ReadAsync(query, Consistency.Local, cancellation);
        if (answer.Rejection is { Reason: not RejectionReason.NotFound } rejection)
        {
            throw new CommandFailedException(Failures.Of(rejection));
        }

        return answer.Result;
    }
}
