using ActorCluster.Client.Messages;
using ActorCluster.Core.Spaces;
using ActorCluster.Http;
using ActorCluster.Spaces.Transport;

namespace ActorCluster.Spaces.Routes;

/// <summary>Describes spaces to an operator, from the plan and the latest beats.</summary>
internal sealed class SpaceReplies(PlanView plans, NodeBeats beats, SpaceHealth health, ReplicaGroup cluster, PauseView pause)
{
    public SpaceList ListOf(SpacePlan plan)
    {
        SpaceReply[] spaces = [.. plan.Spaces.Select(ReplyOf)];
        var held = spaces.SelectMany(space => space.Replicas).ToLookup(seat => seat.Node);
        var nodes = beats.NodesOf(plan).Select(each => new SpaceNodeReply(
            each.Name.Name, each.Zone, beats.IsUp(each.Name), each.IsDraining, held[each.Name.Name].Count(),
            spaces.Count(space => space.Leader == each.Name.Name)));
        return new(spaces, spaces.Length == 0 ? [] : [.. nodes]);
    }

    public SpaceReply Of(string name) => ReplyOf(Find(name));

    public Space Find(string name) =>
        plans.Current.Find(name) ?? throw new BadRequestException($"space '{name}' was deleted meanwhile");

    private SpaceReply ReplyOf(Space space)
    {
        var layout = space.Layout;
        var reports = layout.All.Where(seat => layout.Cluster == cluster.ClusterId && layout.At(seat.Node) == seat)
            .Select(seat => (Replica: seat, Report: beats.Of(seat.Node, layout.Group))).ToList();
        var replicas = reports.Select(each => new ReplicaReply(
            each.Replica.Node.Name, each.Report?.Role ?? (beats.IsUp(each.Replica.Node) ? "asleep" : "down"),
            layout.Leaving.Contains(each.Replica), each.Report?.Applied, $"{each.Replica.MemberId:x}"));
        var warnings = reports.SelectMany(each => each.Report?.Warnings ?? [], (each, text) => (each.Replica.Node, Text: text))
            .GroupBy(each => each.Text, each => each.Node).Select(same => $"{string.Join(", ", same)}: {same.Key}");
        var bytes = reports.Max(each => each.Report?.Bytes) ?? reports.Max(each => beats.SleptBytesOf(each.Replica.Node, layout.Group));
        return new(
            space.Name, health.StateOf(space), space.ReplicaCount, space.QuotaBytes, bytes,
            beats.LeaderOf(layout)?.Name, [.. replicas], [.. warnings, .. health.RisksOf(space)], pause.Covers(space.Name),
            space.RateLimit.WritesPerSecond, space.RateLimit.BytesPerSecond);
    }
}
