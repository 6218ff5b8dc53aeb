using ActorCluster.Audit;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Workflows.Routes;

/// <summary>A limit. <c>Effective</c> is the operator's <c>Overrides</c> over the values that workers have <c>Declared</c>.</summary>
internal sealed record LimitReply(
    string Kind, string Name, bool IsPaused, LimitSettings Effective, LimitSettings Declared, LimitSettings Overrides, long Running,
    long Waiting)
{
    public static LimitReply Of(LimitInfo info) => new(
        info.Limit.Kind == WorkKind.Activity ? "activity" : "workflow", info.Limit.Name, info.Limit.IsPaused, info.Limit.Effective,
        info.Limit.Declared, info.Limit.Overrides, info.Running, info.Waiting);
}

internal sealed record LimitsReply(IReadOnlyList<LimitReply> Limits);

/// <summary><c>IsOffered</c> is false if no connected worker accepts work with the name, which may then be misspelled.</summary>
internal sealed record LimitChangeReply(bool IsChanged, bool IsOffered);

/// <summary>Answers the routes of limits.</summary>
internal sealed class LimitsApi(IReplica replica, WorkflowService service)
{
    public async Task ListAsync(HttpContext context)
    {
        var answer = await replica.ReadAsync(context, new LimitsQuery());
        await HttpReads.WriteAsync(context, answer, new LimitsReply([.. ((LimitList)answer.Result!).Limits.Select(LimitReply.Of)]));
    }

    public async Task ChangeAsync(HttpContext context, LimitChange action)
    {
        var name = context.NameInPath("name");
        var kind = context.NameInPath("kind") switch
        {
            "activity" => WorkKind.Activity,
            "workflow" => WorkKind.Turn,
            _ => throw new BadRequestException("the kind of a limit must be activity or workflow"),
        };
        var settings = action == LimitChange.Set ? await context.BodyAsync<LimitSettings>() : LimitSettings.None;
        if (action == LimitChange.Set && settings == LimitSettings.None)
        {
            throw new BadRequestException("give at least one value of the limit");
        }

        AuditedCall.NameDetails(
            ("maxConcurrent", settings.MaxConcurrent), ("perSecond", settings.PerSecond),
            ("maxConcurrentPerKey", settings.MaxConcurrentPerKey), ("perSecondPerKey", settings.PerSecondPerKey),
            ("keyFrom", settings.KeyFrom), ("priority", settings.Priority));
        var outcome = await service.ExecuteAsync(new ChangeLimit(kind, name, action, settings), context.RequestAborted);
        var workers = await service.AskAsync<WorkerList>(new WorkersQuery(), Consistency.Local, context.RequestAborted);
        await HttpReplies.WriteAsync(context, new LimitChangeReply(outcome.Changed > 0, workers.Workers.Any(each => Offers(each.Worker))));

        bool Offers(Worker worker) =>
            worker.Filters.Count == 0 || worker.Filters.Any(filter => LimitId.Of(filter.Kind, filter.Name) == LimitId.Of(kind, name));
    }
}
