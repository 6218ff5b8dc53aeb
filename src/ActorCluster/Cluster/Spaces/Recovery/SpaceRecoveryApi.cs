using ActorCluster.Audit;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Messages;
using ActorCluster.Core.Spaces;
using ActorCluster.Http;
using ActorCluster.Routing;
using ActorCluster.Spaces.Routes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using static ActorCluster.Routing.AccessRule;

namespace ActorCluster.Spaces.Recovery;

/// <summary>The routes that restore and rebuild spaces.</summary>
internal sealed class SpaceRecoveryApi(SpaceRestorer restorer, SpaceRebuilder rebuilder, SpaceReplies replies)
{
    private static readonly QueryParameter Gone = new("gone", typeof(string))
    {
        Description = "Members that are stopped and not cut off, separated by commas. Needed if most of the space's nodes are silent",
    };

    public static void Declare(HttpRoutes<SpaceRecoveryApi> web)
    {
        web.Strict("POST", "/v1/spaces/{space}/restore", api => api.RestoreAsync, Root, Audited.As("space.restore"),
            new("restoreSpace", "Creates or replaces a space with one from a backup", typeof(SpaceReply), typeof(byte[]))
            {
                Query =
                [
                    "fromSpace", new("replace", typeof(bool)), new("replicas", typeof(int)), new("quotaBytes", typeof(long)), Gone,
                    new("writesPerSecond", typeof(long)), new("bytesPerSecond", typeof(long)),
                    new("paused", typeof(bool)) { Description = "Whether it begins paused. Default: true" },
                    new("extractOf", typeof(string)) { Description = "The space's original name, if the body no longer has it" },
                ],
            });
        web.Strict("POST", "/v1/spaces/{space}/rebuild", api => api.RebuildAsync, Root, Audited.As("space.rebuild"),
            new("rebuildSpace", "Rebuilds a space that has lost its majority from a surviving replica", typeof(SpaceRebuild))
            {
                Query = [new("dryRun", typeof(bool)) { Description = "true: only say what may be lost" }, Gone],
            });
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
            Paused = QueryParameters.Flag(context.Request, "paused"),
            Replicas = (int?)NumberOf(context, "replicas", int.MaxValue),
            QuotaBytes = NumberOf(context, "quotaBytes", long.MaxValue),
            RateLimit = SpaceRateLimit.OrNull(
                NumberOf(context, "writesPerSecond", long.MaxValue), NumberOf(context, "bytesPerSecond", long.MaxValue)),
        };
        AuditedCall.NameDetails(
            ("fromSpace", options.FromSpace), ("replace", options.Replace), ("paused", options.Paused), ("replicas", options.Replicas),
            ("quotaBytes", options.QuotaBytes));
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
        {
            limit.MaxRequestBodySize = null;
        }

        await restorer.RestoreAsync(NameIn(context), context.Request.Body, options, context.RequestAborted);
        await HttpReplies.WriteAsync(context, replies.Of(NameIn(context)));
    }

    private async Task RebuildAsync(HttpContext context)
    {
        var isDryRun = QueryParameters.Flag(context.Request, "dryRun") == true;
        var result = await rebuilder.RebuildAsync(NameIn(context), isDryRun, GoneIn(context), context.RequestAborted);
        await HttpReplies.WriteAsync(context, result);
    }

    private static string NameIn(HttpContext context) => context.NameInPath("space") is var name && name != Space.Default
        ? name
        : throw new BadRequestException("the default space holds the cluster itself: use 'snapshot salvage' and 'snapshot restore'");

    private static string[] GoneIn(HttpContext context) =>
        context.Request.Query[Gone.Name].ToString().Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static long? NumberOf(HttpContext context, string name, long max) =>
        !context.Request.Query.TryGetValue(name, out var text) ? null
        : long.TryParse(text, out var number) && number >= 0 && number <= max ? number
        : throw new BadRequestException($"the query parameter {name} must be a whole number from 0 to {max}");
}
