using ActorCluster.Client.Administration;
using ActorCluster.Client.Messages;
using ActorCluster.Core;
using ActorCluster.Core.Machine.Restoring;
using ActorCluster.Core.Spaces;
using ActorCluster.Http.Routing;
using ActorCluster.Spaces;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using static ActorCluster.Http.Routing.AccessRule;

namespace ActorCluster.Http.Spaces;

/// <summary>The routes that create, show, recover and delete spaces, and drain members.</summary>
internal sealed class SpacesApi(Replica replica)
{
    private static readonly TimeSpan CreateWithin = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(50);
    private static readonly QueryParameter Bump = new("bumpRevision", typeof(long));
    private static readonly QueryParameter Gone = new("gone", typeof(string))
    {
        Description = "Members that are stopped and not cut off, separated by commas. Needed if most of the space's nodes are silent",
    };

    private NodeSpaces Spaces => replica.Node.Spaces;

    public static void Declare(RouteTable routes)
    {
        var web = routes.Http(RouteScope.Cluster, replica => new SpacesApi(replica));
        web.Strict("GET", "/v1/spaces", api => api.ListAsync, Local(Root),
            new("listSpaces", "Lists the spaces, their replicas and the nodes", typeof(SpaceList)));
        web.Strict("PUT", "/v1/spaces/{space}", api => api.CreateAsync, Root,
            new("createSpace", "Creates a space, and waits until it serves", typeof(SpaceReply), typeof(NewSpaceBody))
            {
                IsBodyOptional = true,
            });
        web.Strict("PUT", "/v1/spaces/{space}/quota", api => api.SetQuotaAsync, Root,
            new("setSpaceQuota", "Changes a space's quota", typeof(SpaceReply), typeof(QuotaBody)));
        web.Strict("DELETE", "/v1/spaces/{space}", api => api.DeleteAsync, Root,
            new("deleteSpace", "Deletes a space with all its data and permissions", typeof(SpaceDeleted))
            {
                Query = [new("dryRun", typeof(bool)) { Description = "true: only name the roles that would lose access" }],
            });
        web.Strict("POST", "/v1/spaces/{space}/restore", api => api.RestoreAsync, Root,
            new("restoreSpace", "Creates or replaces a space with one from a backup", typeof(SpaceReply), typeof(byte[]))
            {
                Query =
                [
                    "fromSpace", new("replace", typeof(bool)), new("replicas", typeof(int)), new("quotaBytes", typeof(long)), Bump, Gone,
                    new("extractOf", typeof(string)) { Description = "The space's original name, if the body no longer has it" },
                ],
            });
        web.Strict("POST", "/v1/spaces/{space}/rebuild", api => api.RebuildAsync, Root,
            new("rebuildSpace", "Rebuilds a space that has lost its majority from a surviving replica", typeof(SpaceRebuild))
            {
                Query = [new("dryRun", typeof(bool)) { Description = "true: only say what may be lost" }, Bump, Gone],
            });
        (web with { Scope = RouteScope.Space }).Strict("PUT", "/v1/topics/{topic}/spread", api => api.SpreadAsync, Root,
            new("spreadTopic", "Creates a topic whose partitions are in several spaces", typeof(SpreadBody), typeof(SpreadBody)));
        web.Strict("PUT", "/v1/members/{member}/drain", api => context => api.DrainAsync(context, isDraining: true), Root,
            new("drainMember", "Begins to move a member's replicas to the others", typeof(DrainReply)));
        web.Strict("DELETE", "/v1/members/{member}/drain", api => context => api.DrainAsync(context, isDraining: false), Root,
            new("cancelDrain", "Lets a member hold replicas again", typeof(DrainReply)));
    }

    /// <summary>Also answers without a majority, when an operator needs it most.</summary>
    private async Task ListAsync(HttpContext context)
    {
        await replica.CatchUpAsync(context.RequestAborted);
        var plan = await Spaces.Plan.ReadAsync(Consistency.Local, context.RequestAborted);
        SpaceReply[] spaces = [.. plan.Spaces.Select(ReplyOf)];
        var held = spaces.SelectMany(space => space.Replicas).ToLookup(seat => seat.Node);
        var nodes = Balancer.NodesOf(replica, plan, Spaces.Beats).Select(each => new SpaceNodeReply(
            each.Name.Name, each.Zone, Spaces.Beats.IsUp(each.Name), each.IsDraining, held[each.Name.Name].Count(),
            spaces.Count(space => space.Leader == each.Name.Name)));
        await HttpReplies.WriteAsync(context, new SpaceList(spaces, spaces.Length == 0 ? [] : [.. nodes]));
    }

    private async Task CreateAsync(HttpContext context)
    {
        var (name, body) = (context.NameInPath("space"), await context.BodyAsync<NewSpaceBody>());
        var create = new CreateSpace(name, body.Replicas, body.QuotaBytes, replica.Settings.Spaces.MaxCount);
        await Spaces.Plan.ChangeAsync(create, context.RequestAborted);
        await Spaces.Plan.ReadAsync(Consistency.Local, context.RequestAborted);
        for (var waited = TimeSpan.Zero; !Find(name).Layout.IsServedIn(replica.ClusterId); waited += LookAgain)
        {
            await Task.Delay(waited < CreateWithin ? LookAgain : throw NotReady(ReplyOf(Find(name))), context.RequestAborted);
        }

        await HttpReplies.WriteAsync(context, ReplyOf(Find(name)));
    }

    private async Task SetQuotaAsync(HttpContext context)
    {
        var (name, body) = (context.NameInPath("space"), await context.BodyAsync<QuotaBody>());
        await Spaces.Plan.ChangeAsync(new SetSpaceQuota(name, body.QuotaBytes), context.RequestAborted);
        await Spaces.Plan.ReadAsync(Consistency.Local, context.RequestAborted);
        await HttpReplies.WriteAsync(context, ReplyOf(Find(name)));
    }

    private async Task DeleteAsync(HttpContext context)
    {
        var name = context.NameInPath("space");
        if (name == Space.Default)
        {
            throw new BadRequestException("the default space cannot be deleted");
        }

        var isDryRun = QueryParameters.Flag(context.Request, "dryRun") == true;
        var (roles, warning) = await SpaceDeletion.RunAsync(Spaces, name, isDryRun, context.RequestAborted);
        await HttpReplies.WriteAsync(context, new SpaceDeleted(name, roles, warning));
    }

    private async Task RestoreAsync(HttpContext context)
    {
        if (context.Request.ContentLength == 0)
        {
            throw new BadRequestException("the body must be a backup");
        }

        var options = new SpaceRestoreOptions
        {
            FromSpace = context.Request.Query["fromSpace"],
            ExtractOf = context.Request.Query["extractOf"],
            GoneNodes = GoneIn(context),
            Replace = QueryParameters.Flag(context.Request, "replace") == true,
            Replicas = (int?)NumberOf(context, "replicas", int.MaxValue),
            QuotaBytes = NumberOf(context, "quotaBytes", long.MaxValue),
            BumpRevision = NumberOf(context, Bump.Name, RevisionBump.MaxRevision) ?? 0,
        };
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
        {
            limit.MaxRequestBodySize = null;
        }

        await RecoveryOf(context).RestoreAsync(context.Request.Body, options);
        await HttpReplies.WriteAsync(context, ReplyOf(Find(context.NameInPath("space"))));
    }

    private async Task RebuildAsync(HttpContext context)
    {
        var bump = NumberOf(context, Bump.Name, RevisionBump.MaxRevision) ?? 0;
        var isDryRun = QueryParameters.Flag(context.Request, "dryRun") == true;
        await HttpReplies.WriteAsync(context, await RecoveryOf(context).RebuildAsync(bump, isDryRun, GoneIn(context)));
    }

    private SpaceRecovery RecoveryOf(HttpContext context) => context.NameInPath("space") is var name && name != Space.Default
        ? new(Spaces, name, context.RequestAborted)
        : throw new BadRequestException("the default space holds the cluster itself: use 'snapshot salvage' and 'snapshot restore'");

    private static string[] GoneIn(HttpContext context) =>
        context.Request.Query[Gone.Name].ToString().Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static long? NumberOf(HttpContext context, string name, long max) =>
        !context.Request.Query.TryGetValue(name, out var text) ? null
        : long.TryParse(text, out var number) && number >= 0 && number <= max ? number
        : throw new BadRequestException($"the query parameter {name} must be a whole number from 0 to {max}");

    private async Task SpreadAsync(HttpContext context)
    {
        var body =
            replica.IsDefault ? await context.BodyAsync<SpreadBody>() : throw new BadRequestException("spread it from the default space");
        await TopicSpreading.CreateAsync(Spaces, new(context.NameInPath("topic"), body.Partitions, body.Spaces), context.RequestAborted);
        await HttpReplies.WriteAsync(context, body);
    }

    private async Task DrainAsync(HttpContext context, bool isDraining)
    {
        var member = new NodeId(context.NameInPath("member"));
        var plan = await Spaces.Plan.ReadAsync(Consistency.Linearizable, context.RequestAborted);
        Rejection? rejection = replica.Members.Find(member) is null ? new(RejectionReason.NotFound, $"no member is called {member}")
            : isDraining
                && SpaceHealth.ObjectionToDraining(replica, plan, member) is { } objection ? new(RejectionReason.Conflict, objection)
            : null;
        if (rejection is not null)
        {
            await HttpReplies.FailAsync(context, rejection);
            return;
        }

        await Spaces.Plan.ChangeAsync(new SetDraining(member.Name, isDraining), context.RequestAborted);
        await HttpReplies.WriteAsync(context, new DrainReply(member.Name, isDraining));
    }

    private static ReadUnavailableException NotReady(SpaceReply space) =>
        new($"space '{space.Name}' is recorded, but does not serve yet. {string.Join("; ", space.Warnings)}".TrimEnd());

    private Space Find(string name) =>
        Spaces.Plan.Current.Find(name) ?? throw new BadRequestException($"space '{name}' was deleted meanwhile");

    private SpaceReply ReplyOf(Space space)
    {
        var (layout, beats) = (space.Layout, Spaces.Beats);
        var reports = layout.All.Where(seat => layout.Cluster == replica.ClusterId && layout.At(seat.Node) == seat)
            .Select(seat => (Replica: seat, Report: beats.Of(seat.Node, layout.Group))).ToList();
        var replicas = reports.Select(each => new ReplicaReply(
            each.Replica.Node.Name, each.Report?.Role ?? (beats.IsUp(each.Replica.Node) ? "asleep" : "down"),
            layout.Leaving.Contains(each.Replica), each.Report?.Applied, $"{each.Replica.MemberId:x}"));
        var warnings = reports.SelectMany(each => each.Report?.Warnings ?? [], (each, text) => (each.Replica.Node, Text: text))
            .GroupBy(each => each.Text, each => each.Node).Select(same => $"{string.Join(", ", same)}: {same.Key}");
        var bytes = reports.Max(each => each.Report?.Bytes) ?? reports.Max(each => beats.SleptBytesOf(each.Replica.Node, layout.Group));
        return new(
            space.Name, SpaceHealth.StateOf(Spaces, space), space.ReplicaCount, space.QuotaBytes, bytes,
            beats.LeaderOf(layout)?.Name, [.. replicas], [.. warnings]);
    }
}
