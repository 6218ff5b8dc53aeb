using System.Collections.Concurrent;
using ActorCluster.Admission;
using ActorCluster.Core;
using ActorCluster.Core.Spaces;
using ActorCluster.Peers;

namespace ActorCluster.Health;

/// <summary>
/// Asks the other members for their leader and zone, and so tells a broken link from a lost majority. A named space asks only while it has
/// no leader, because the nodes' beats tell the rest.
/// </summary>
internal sealed class MemberSurvey(NodeView view, IPeerCalls peers, string zone)
{
    /// <summary>A restart is no reason for a warning.</summary>
    public const int SilencesUntilMissing = 5;

    private readonly NodeView.SurveyWriter _shown = new(view);
    private readonly ConcurrentDictionary<NodeId, (string Zone, int Silences)> _members = new() { [view.Name] = (zone, 0) };

    public List<NodeId> Missing => [.. peers.Others.Where(member => _members.GetValueOrDefault(member).Silences >= SilencesUntilMissing)];

    public string? ZoneOfMajority => Zones.OfMajority([.. view.Member.Configuration.Voters.Select(ZoneOf)]);

    public async Task RunAsync(CancellationToken cancellation)
    {
        var hadLeader = view.Member.Leader is not null;
        var replies = hadLeader && view.SpaceName is not null ? [] : await peers.AskOthersAsync(Abilities.Question, default);
        foreach (var (member, reply) in replies)
        {
            _members[member] = reply is null ? (ZoneOf(member), _members.GetValueOrDefault(member).Silences + 1) : (reply.Zone, 0);
        }

        var leaders = replies.Select(each => each.Response?.Leader).Where(leader => leader is not null && leader != view.Name.Name);
        _shown.LeaderOfOthers = hadLeader ? null : leaders.FirstOrDefault();
    }

    /// <summary>A reader that names the silent member in a line of its own leaves this warning out.</summary>
    public static string WarningOfMissing(string member) => $"replicas are missing: this node gets no response from {member}";

    public IEnumerable<Concern> Warnings()
    {
        if (view.BrokenLink is { } link)
        {
            yield return new(link);
        }

        foreach (var member in view.SpaceName is null ? Missing : [])
        {
            yield return new(WarningOfMissing(member.Name)) { Kind = "replicas" };
        }

        if (view.SpaceName is null && ZoneOfMajority is { } crowded)
        {
            var text = $"a majority of the voters is in zone '{crowded}', so an outage of that zone stops the cluster";
            yield return new(text) { Kind = "zone" };
        }
    }

    private string ZoneOf(NodeId member) => _members.GetValueOrDefault(member).Zone ?? "";
}
