using ActorCluster.Access;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Core;
using ActorCluster.Core.Spaces;
using ActorCluster.Http;
using ActorCluster.Routing;
using ActorCluster.Settings;
using ActorCluster.Spaces.Replicas;
using ActorCluster.Spaces.Transport;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Spaces.Routes;

/// <summary>Tells an application which spaces it can serve, and which of them have changed. It wakes none of them.</summary>
internal sealed class UsableSpacesApi(
    PlanView plans, NodeBeats beats, HostedSpaces held, ReplicaGroup cluster, PauseView pause, SpaceSettings settings, TimeProvider time)
{
    public static void Declare(HttpRoutes<UsableSpacesApi> web) => web.Strict(
        "GET", UsableSpaces.Path, api => api.ListAsync, AccessRule.Local(AccessRule.AnyUser), Audited.No,
        new("listUsableSpaces", "Lists the spaces in which the caller has a permission, without waking them", typeof(UsableSpaces))
        {
            Query =
            [
                new("match", typeof(string)) { Description = "Names, separated by commas. * is a wildcard that skips paused spaces" },
                new("known", typeof(string)) { Description = "The digest of an earlier response. An unchanged list is left out" },
            ],
        });

    private static SpacePattern PatternOf(HttpRequest request)
    {
        try
        {
            return new((string?)request.Query["match"] ?? "*");
        }
        catch (ArgumentException)
        {
            throw new BadRequestException("the query parameter match must be a pattern of spaces, such as 'acme' or 'tenant-*,demo'");
        }
    }

    private async Task ListAsync(HttpContext context)
    {
        var pattern = PatternOf(context.Request);
        var plan = plans.IsConfirmed ? plans.Current : await plans.ReadAsync(Consistency.Local, context.RequestAborted);
        var caller = context.Features.Get<Caller>();
        List<UsableSpace> usable = IsListed(Space.Default) ? [new(Space.Default, $"{new Incarnation(cluster.ClusterId, 0, 0)}", 0)] : [];
        usable.AddRange(
            from space in plan.Spaces
            where plans.IsServed(space.Layout) && IsListed(space.Name)
            select new UsableSpace(space.Name, $"{space.Incarnation}", AppliedIn(space.Layout)));

        // A client does not serve the paused spaces that only a wildcard matches.
        usable = usable.ConvertAll(space => space with { IsPaused = pause.Covers(space.Name) })
            .FindAll(space => pattern.Serves(space.Name, space.IsPaused));
        var existing = plan.Spaces.Select(space => space.Name).Append(Space.Default).Where(IsListed);
        var digest = $"{StableId.Of([.. usable.Select(space => $"{space.Incarnation}/{space.Applied}/{space.IsPaused}")]):x}";
        await HttpReplies.WriteAsync(context, new UsableSpaces(
            context.Request.Query["known"] == digest ? null : usable,
            digest,
            caller?.DefaultSpace ?? Space.Default,
            (long)settings.SleepAfter.TotalMilliseconds,
            HasLeader: plans.IsConfirmed && cluster.Leader is not null,
            time.GetUtcNow().ToUnixTimeMilliseconds(),
            Withheld: [.. existing.Except(usable.Select(space => space.Name))],
            IsPaused: pause.Covers(Space.Default)));

        bool IsListed(string name) => pattern.Matches(name) && caller?.MayUse(name) != false;
    }

    private long AppliedIn(Layout layout) => layout.All.Select(seat => beats.Of(seat.Node))
        .Select(beat => beat?.Held.GetValueOrDefault(layout.Group) ?? 0)
        .Append(held.Find(layout.Group)?.Applied ?? 0).Max();
}
