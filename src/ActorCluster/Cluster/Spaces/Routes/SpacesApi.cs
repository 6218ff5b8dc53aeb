using ActorCluster.Audit;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Messages;
using ActorCluster.Core;
using ActorCluster.Core.Spaces;
using ActorCluster.Http;
using ActorCluster.Routing;
using ActorCluster.Settings;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Routing.AccessRule;

namespace ActorCluster.Spaces.Routes;

/// <summary>The routes that create, show and delete spaces, and drain members.</summary>
internal sealed class SpacesApi(
    IReplica log,
    PlanView plans,
    SpaceReplies replies,
    SpaceDeletion deletion,
    SpaceHealth health,
    ReplicaGroup cluster,
    SpaceSettings settings)
{
    private static readonly TimeSpan CreateWithin = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(50);

    public static void Declare(HttpRoutes<SpacesApi> web)
    {
        web.Strict("GET", "/v1/spaces", api => api.ListAsync, Local(Root), Audited.No,
            new("listSpaces", "Lists the spaces, their replicas and the nodes", typeof(SpaceList)));
        web.Strict("PUT", "/v1/spaces/{space}", api => api.CreateAsync, Root, Audited.As("space.create"),
            new("createSpace", "Creates a space, and waits until it serves", typeof(SpaceReply), typeof(NewSpaceBody))
            {
                IsBodyOptional = true,
            });
        web.Strict("PUT", "/v1/spaces/{space}/quota", api => api.SetQuotaAsync, Root, Audited.As("space.set-quota"),
            new("setSpaceQuota", "Changes a space's quota", typeof(SpaceReply), typeof(QuotaBody)));
        web.Strict("PUT", "/v1/spaces/{space}/rate-limit", api => api.SetRateLimitAsync, Root, Audited.As("space.set-rate-limit"),
            new("setSpaceRateLimit", "Changes a space's rate limit", typeof(SpaceReply), typeof(SpaceRateLimit)));
        web.Strict("DELETE", "/v1/spaces/{space}", api => api.DeleteAsync, Root, Audited.As("space.delete"),
            new("deleteSpace", "Deletes a space with all its data and permissions", typeof(SpaceDeleted))
            {
                Query = [new("dryRun", typeof(bool)) { Description = "true: only name the roles that would lose access" }],
            });
        web.Strict("PUT", "/v1/members/{member}/drain", api => context => api.DrainAsync(context, isDraining: true), Root,
            Audited.As("member.drain"),
            new("drainMember", "Begins to move a member's replicas to the others", typeof(DrainReply)));
        web.Strict("DELETE", "/v1/members/{member}/drain", api => context => api.DrainAsync(context, isDraining: false), Root,
            Audited.As("member.cancel-drain"),
            new("cancelDrain", "Lets a member hold replicas again", typeof(DrainReply)));
    }

    /// <summary>Also answers without a majority, when an operator needs it most.</summary>
    private async Task ListAsync(HttpContext context)
    {
        await log.CatchUpAsync(context.RequestAborted);
        var plan = await plans.ReadAsync(Consistency.Local, context.RequestAborted);
        await HttpReplies.WriteAsync(context, replies.ListOf(plan));
    }

    private async Task CreateAsync(HttpContext context)
    {
        var (name, body) = (context.NameInPath("space"), await context.BodyAsync<NewSpaceBody>());
        var create = new CreateSpace(name, body.Replicas, body.QuotaBytes, settings.MaxCount);
        AuditedCall.NameDetails(
            ("replicas", body.Replicas), ("quotaBytes", body.QuotaBytes),
            ("writesPerSecond", body.WritesPerSecond), ("bytesPerSecond", body.BytesPerSecond));
        await plans.ChangeWithAsync(create, isPaused: null, SpaceRateLimit.OrNull(body.WritesPerSecond, body.BytesPerSecond));
        await plans.ReadAsync(Consistency.Local, context.RequestAborted);
        for (var waited = TimeSpan.Zero; !plans.IsServed(replies.Find(name).Layout); waited += LookAgain)
        {
            if (waited >= CreateWithin)
            {
                throw NotReady(replies.Of(name));
            }

            await Task.Delay(LookAgain, context.RequestAborted);
        }

        await HttpReplies.WriteAsync(context, replies.Of(name));
    }

    private async Task SetQuotaAsync(HttpContext context)
    {
        var (name, body) = (context.NameInPath("space"), await context.BodyAsync<QuotaBody>());
        await plans.ChangeAsync(new SetSpaceQuota(name, body.QuotaBytes), context.RequestAborted);
        await plans.ReadAsync(Consistency.Local, context.RequestAborted);
        await HttpReplies.WriteAsync(context, replies.Of(name));
    }

    private async Task SetRateLimitAsync(HttpContext context)
    {
        var name = context.NameInPath("space");
        var limit = await context.BodyAsync<SpaceRateLimit>();
        if (name == Space.Default)
        {
            throw new BadRequestException("only a named space can have a rate limit");
        }

        if (limit is { WritesPerSecond: null, BytesPerSecond: null })
        {
            throw new BadRequestException("give writesPerSecond, bytesPerSecond or both; 0 removes a limit");
        }

        var plan = await plans.ReadAsync(Consistency.Linearizable, context.RequestAborted);
        if (plan.Find(name) is null)
        {
            await HttpReplies.FailAsync(context, new Rejection(RejectionReason.NotFound, plan.AbsenceOf(name)));
            return;
        }

        await plans.SetRateLimitAsync(name, limit, context.RequestAborted);
        await plans.ReadAsync(Consistency.Local, context.RequestAborted);
        await HttpReplies.WriteAsync(context, replies.Of(name));
    }

    private async Task DeleteAsync(HttpContext context)
    {
        var name = context.NameInPath("space");
        if (name == Space.Default)
        {
            throw new BadRequestException("the default space cannot be deleted");
        }

        var isDryRun = QueryParameters.Flag(context.Request, "dryRun") == true;
        var (roles, warning) = await deletion.RunAsync(name, isDryRun, context.RequestAborted);
        await HttpReplies.WriteAsync(context, new SpaceDeleted(name, roles, warning));
    }

    private async Task DrainAsync(HttpContext context, bool isDraining)
    {
        var member = new NodeId(context.NameInPath("member"));
        var plan = await plans.ReadAsync(Consistency.Linearizable, context.RequestAborted);
        Rejection? rejection = cluster.Members.Find(member) is null ? new(RejectionReason.NotFound, $"no member is called {member}")
            : isDraining && health.ObjectionToDraining(plan, member) is { } objection ? new(RejectionReason.Conflict, objection)
            : null;
        if (rejection is not null)
        {
            await HttpReplies.FailAsync(context, rejection);
            return;
        }

        await plans.ChangeAsync(new SetDraining(member.Name, isDraining), context.RequestAborted);
        await HttpReplies.WriteAsync(context, new DrainReply(member.Name, isDraining));
    }

    private static ReadUnavailableException NotReady(SpaceReply space) =>
        new($"space '{space.Name}' is recorded, but does not serve yet. {string.Join("; ", space.Warnings)}".TrimEnd());
}
