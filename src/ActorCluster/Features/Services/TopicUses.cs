using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Messages;
using ActorCluster.Core;
using ActorCluster.Core.Services;

namespace ActorCluster.Services;

/// <summary>Tells who publishes and reads the topics of one space, by each service's latest build and those that still run.</summary>
internal sealed class TopicUses(string space, ServiceLog log, ServiceBoard board)
{
    public static List<TopicLink> LinksOf(string service, List<ServiceUse> uses) =>
    [
        .. from own in uses.Where(each => each.Service == service).GroupBy(each => each.Use.Topic, each => each.Use.Classes)
           let all = uses.FindAll(each => each.Use.Topic == own.Key)
           let events = own.SelectMany(classes => classes.Parts!).Where(part => !part.Value.IsRemoved).Select(part => part.Key[1..])
           select new TopicLink(own.Key, [.. events.Distinct()], NamesOf(all, use => use.Publishes), NamesOf(all, use => use.Reads)),
    ];

    /// <summary>Has only the topics that the viewer may read.</summary>
    public async Task<List<ServiceUse>> ListAsync(Viewer viewer, ReadDemand level, CancellationToken cancellation)
    {
        var stored = await log.AskAsync<SpaceContracts>(new SpaceContractsQuery(), level, cancellation);
        return
        [
            .. from contract in stored.Contracts
               from use in BuildsOf(contract).SelectMany(build => build.Uses)
               where viewer.Monitors || viewer.MayRead($"+topics/{use.Topic}")
               let owners = stored.TopicOwners.GetValueOrDefault(use.Topic)
               let isOwner = owners?.Contains(contract.Service)
               select new ServiceUse(
                   contract.Service, isOwner == false ? use with { Roles = use.Roles & TopicRoles.Reads } : use, isOwner == true),
        ];
    }

    private static string[] NamesOf(List<ServiceUse> uses, Predicate<ServiceUse> counts) =>
        [.. uses.FindAll(counts).Select(each => each.Service).Distinct()];

    private static bool IsWhole(BuildTopics? build) => build?.Uses?.All(use => use is { Topic: not null, Classes.Parts: { } classes }
        && classes.Keys.All(key => key.Length > 0) && IsWhole(use.Classes)) == true;

    private static bool IsWhole(Shape? shape) => shape?.Kind is not null && (shape.Parts ?? []).Values.All(IsWhole);

    /// <summary>A damaged contract fails only its own service.</summary>
    private IEnumerable<BuildTopics> BuildsOf(RecordedContract contract)
    {
        try
        {
            var builds = Array.FindAll(ContractHistory.Decode(contract.History).Builds ?? [], IsWhole);
            var running = board.InstancesOf(new(space, contract.Service)).FindAll(instance => !instance.HasExpired);
            return builds.Where(build => build == builds[^1] || running.Exists(instance => instance.Report.TopicsId == build.Id));
        }
        catch (Client.ActorClusterException)
        {
            return [];
        }
    }
}
