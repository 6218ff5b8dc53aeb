using ActorCluster.Admission;
using ActorCluster.Core;
using ActorCluster.Core.Spaces;
using ActorCluster.Services;
using ActorCluster.Spaces.Replicas;
using ActorCluster.Spaces.Transport;

namespace ActorCluster.Spaces;

/// <summary>Judges the state of the spaces for an operator.</summary>
internal sealed class SpaceHealth(PlanView plans, NodeBeats beats, HostedSpaces held, ReplicaGroup cluster)
{
    private const int MaxWarnings = 10;
    private const string ZoneKind = "zone";

    public static readonly string[] States = ["awake", "asleep", "moving", "creating", "restoring", "unavailable"];

    /// <summary>The kinds whose alerts cover named spaces too.</summary>
    private static readonly string[] AlertedKinds = [KnownCircuit.Kind, SpaceQuota.WarningKind, ZoneKind];

    public string StateOf(Space space) => space.Layout switch
    {
        var layout when !plans.IsServed(layout) => layout.HasData ? "restoring" : "creating",
        var layout when IsLeaderless(layout) => "unavailable",
        { Stage: SpaceStage.Moving } layout when layout.All.All(replica => beats.IsUp(replica.Node)) => "moving",
        var layout when beats.IsComplete && !HasMajority(layout) => "unavailable",
        { Stage: SpaceStage.Moving } => "moving",
        var layout => layout.Replicas.Any(replica => beats.Of(replica.Node, layout.Group) is not null) ? "awake" : "asleep",
    };

    /// <summary>The problems of this node's replicas, and the spaces that have lost their majority or could soon lose it.</summary>
    public IEnumerable<Concern> Concerns(bool withCauses)
    {
        var own = held.All.SelectMany(ConcernsOf, (replica, concern) => Of(replica.Space, concern));
        var spaces = plans.Current.Spaces.ToLookup(space => StateOf(space) == "unavailable");
        var risks = spaces[false].SelectMany(OwnRisksOf, Of);
        var outages = Concern.Of(spaces[true].Select(OutageOf));
        List<Concern> all = [.. outages, .. own.OrderBy(each => each.Text, StringComparer.Ordinal), .. risks];
        var shown = withCauses ? MaxWarnings : 0;
        if (all.Count <= shown)
        {
            return all;
        }

        var kind = all.Skip(shown).Any(each => each.Kind == Concern.OtherKind) ? Concern.OtherKind : all[shown].Kind;
        return [.. all.Take(shown), new($"spaces have {all.Count} warnings: see 'actorcluster space list'") { Kind = kind }];

        static IEnumerable<Concern> ConcernsOf(HostedSpace replica) => replica.Shortage is { } shortage ? [new(shortage)]
            : replica.Report is { } report ? report.Concerns ?? Concern.Of(report.Warnings)
            : [];

        static Concern Of(Space space, Concern concern) =>
            new($"space {space.Name}: {concern.Text}") { Kind = AlertedKinds.Contains(concern.Kind) ? concern.Kind : Concern.OtherKind };
    }

    /// <summary>The nodes that should have a replica of a space, but are silent or whose replica has failed.</summary>
    public List<NodeId> MissingOf(Space space) =>
    [
        .. space.Layout.Replicas.Select(replica => replica.Node)
            .Where(node => beats.IsLost(node) || beats.Of(node, space.Layout.Group)?.Role == "failed"),
    ];

    public string? ZoneOfMajority(Space space) => Zones.OfMajority([.. space.Layout.Replicas.Select(each => beats.ZoneOf(each.Node))]);

    /// <summary>Why a member cannot be removed; null if it can. The replicas of a dead one are rebuilt from the others.</summary>
    public string? ObjectionToRemoval(NodeId member)
    {
        var ofMember = plans.Current.Spaces
            .Where(space => plans.IsServed(space.Layout) && space.Layout.At(member) is not null).ToList();
        return ofMember.Count > 0 && beats.IsUp(member)
            ? $"{member} still holds {ofMember.Count} of the spaces. First: actorcluster member drain {member}"
            : ofMember.Find(space => !HasMajority(space.Layout)) is { } needy
                ? $"without {member}, space '{needy.Name}' might never have a majority again: start its nodes, or rebuild or delete it"
                : null;
    }

    /// <summary>Why a member cannot give up its replicas; null if it can.</summary>
    public string? ObjectionToDraining(SpacePlan plan, NodeId member)
    {
        var staying = cluster.Members.Members.Count(other => other.Name != member && !plan.Draining.Contains(other.Name));
        return plan.Spaces.FirstOrDefault(space => space.Layout.Replicas.Count > staying) is { } needy
            ? $"space '{needy.Name}' needs {needy.Layout.Replicas.Count} nodes, and only {staying} would stay: add a member first"
            : null;
    }

    private string OutageOf(Space space) =>
        $"space {space.Name} has no majority of {string.Join(", ", space.Layout.Replicas.Select(each => each.Node))}"
        + (space.Layout.Replicas.Any(each => beats.IsLost(each.Node)) ? $", or {cluster.Self} is cut off from it" : "");

    public IEnumerable<string> RisksOf(Space space) => MissingOf(space) is [_, ..] missing
        ? OwnRisksOf(space).Select(risk => risk.Text).Prepend($"replicas are missing: this node hears none at {string.Join(", ", missing)}")
        : OwnRisksOf(space).Select(risk => risk.Text);

    /// <summary>Leaves out missing replicas, because a silent node and a failed replica each have a warning already.</summary>
    private IEnumerable<Concern> OwnRisksOf(Space space)
    {
        if (ZoneOfMajority(space) is { } zone)
        {
            var text = $"a majority of the voters is in zone '{zone}', so an outage of that zone stops the space";
            yield return new(text) { Kind = ZoneKind };
        }

        // A replica that is awake warns by itself.
        if (beats.SleptBytesOf(cluster.Self, space.Layout.Group) is { } bytes && FillLevel.IsHigh(bytes, space.QuotaBytes))
        {
            var text = $"it uses more than {FillLevel.WarningPercent} % of its quota of {space.QuotaBytes} bytes";
            yield return new(text) { Kind = SpaceQuota.WarningKind };
        }
    }

    /// <summary>The nodes may all be up, while most of them have lost their replicas' data.</summary>
    private bool IsLeaderless(Layout layout) => beats.LeaderOf(layout) is null
        && layout.All.Any(seat => beats.Of(seat.Node, layout.Group)?.Warnings.Contains(ReplicaReport.Leaderless) == true);

    private bool HasMajority(Layout layout) => layout.HasMajority(
        node => beats.IsUp(node) && beats.Of(node, layout.Group)?.Role != "failed",
        hasLeader: beats.LeaderOf(layout) is not null);
}
