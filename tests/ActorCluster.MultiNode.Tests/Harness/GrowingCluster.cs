using ActorCluster.Core.Raft;
using ActorCluster.Hocon;
using ActorCluster.Settings;

namespace ActorCluster.MultiNode.Tests.Harness;

internal static class GrowingCluster
{
    /// <summary>Adds a member that is to vote, and starts its node.</summary>
    public static async Task<ServedNode> AddAsync(this ServedNode first, string name, string settings = "")
    {
        var member = ServedNode.Member(name);
        var info = NodeSettings.Read(HoconFile.Parse(member), new(name)).Self.Info;
        var addition = new ConfigurationChange.AddLearner(info with { Id = info.Id + 1, IsToVote = true });
        await Eventually.HoldsAsync($"{name} is added", async () =>
            (await first.Node.ChangeMembersAsync(addition, default)).Configuration.Find(info.Name) is not null);
        var added = new ServedNode(name, $"{member}actorcluster.join = [\"{first.Client}\"]\n{settings}");
        await added.StartAsync();
        return added;
    }
}
