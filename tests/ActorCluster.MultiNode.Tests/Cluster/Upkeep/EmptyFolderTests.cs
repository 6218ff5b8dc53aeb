using ActorCluster.Client;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Hocon;
using ActorCluster.Rejoin;
using ActorCluster.Server.Nodes;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Upkeep;

/// <summary><c>repair.join-when-empty</c>. The tests of the Helm chart run it in processes.</summary>
public sealed class EmptyFolderTests : IAsyncLifetime
{
    private const string Joins = "actorcluster.repair.join-when-empty = on\n";

    private readonly List<ServedNode> _nodes = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));

    [Fact]
    public async Task The_first_member_returns_as_a_new_voter_of_the_same_cluster()
    {
        await StartAsync(Joins, "n1", "n2", "n3");
        var (lost, other) = (_nodes[0], _nodes[1].Node);
        var (name, oldId) = (lost.Node.Name, other.Replica.MemberId(lost.Node.Name));
        await using var client = new ActorClusterClient(lost.Client);
        await client.Keys.PutAsync("k", "v");

        await RestartEmptyAsync(lost);
        await JoinAsync(lost);

        await Eventually.HoldsAsync("it votes again", () => other.Members.IsVoter(name) && other.Replica.MemberId(name) != oldId);
        Assert.Equal(other.ClusterId, lost.Node.ClusterId);
        Assert.Equal("v", (await client.Keys.GetAsync("k"))?.Value.ToString());
    }

    [Fact]
    [Long]
    public async Task A_learner_that_loses_its_folder_returns_as_a_new_learner()
    {
        await StartAsync(Joins, "n1");
        var (first, learner) = (_nodes[0].Node, await StartBesideAsync("n2", isLearner: true));
        await learner.Node.WhenServing.WaitAsync(ServedNode.Patience);
        var oldId = first.Replica.MemberId(learner.Node.Name);

        await RestartEmptyAsync(learner);
        await JoinAsync(learner);

        var member = first.Members.Find(learner.Node.Name)!;
        Assert.NotEqual(oldId, member.Id);
        Assert.True(first.Members.IsLearner(member.Name) && !member.IsToVote);
    }

    [Fact]
    [Long]
    public async Task A_cluster_without_the_setting_adds_no_unknown_node()
    {
        await StartAsync("", "n1");
        var stranger = await StartBesideAsync("n2", isLearner: false);

        var (isDone, text) = await RejoinAsync(stranger);

        Assert.Equal((false, 1), (isDone, _nodes[0].Node.Members.Members.Count));
        Assert.Contains("knows no member n2", text);
    }

    [Theory]
    [InlineData("repair.automatic = off")]
    [InlineData("journal { database = postgresql, connection-string = x }")]
    public void The_setting_is_refused_where_a_node_cannot_rejoin(string setting)
    {
        var config = HoconFile.Parse($"{ServedNode.Member("n1")}{Joins}actorcluster.{setting}");
        Assert.Contains("join-when-empty", Assert.Throws<SettingsException>(() => NodeSettings.Read(config, new NodeId("n1"))).Message);
    }

    private static async Task RestartEmptyAsync(ServedNode node)
    {
        await node.StopAsync();
        Directory.Delete(node.Node.Settings.DataDirectory, recursive: true);
        await node.StartAsync();
    }

    /// <summary>Does what a host does when its node has stopped.</summary>
    private static async Task<(bool IsDone, string Text)> RejoinAsync(ServedNode node)
    {
        await node.Node.WhenTerminated.WaitAsync(ServedNode.Patience);
        await node.StopAsync();
        var rejoin = node.Node.RejoinUntil(new TaskCompletionSource().Task);
        Assert.True(rejoin.IsNeeded, node.Node.Failed?.What);
        return await rejoin.TryAsync();
    }

    private static async Task JoinAsync(ServedNode node)
    {
        var (isDone, text) = await RejoinAsync(node);
        Assert.True(isDone, text);
        await node.StartAsync();
        await node.Node.WhenServing.WaitAsync(ServedNode.Patience);
    }

    private async Task StartAsync(string settings, params string[] names)
    {
        var members = string.Concat(names.Select(ServedNode.Member));
        _nodes.AddRange(names.Select(name => new ServedNode(name, members + settings)));
        await Task.WhenAll(_nodes.Select(node => node.StartAsync()));
        await Task.WhenAll(_nodes.Select(node => node.Node.WhenServing)).WaitAsync(ServedNode.Patience);
    }

    private async Task<ServedNode> StartBesideAsync(string name, bool isLearner)
    {
        var node = new ServedNode(name, _nodes[0].Settings + ServedNode.Member(name) + Joins);
        _nodes.Add(node);
        if (isLearner)
        {
            var self = NodeSettings.Read(HoconFile.Parse(node.Settings), new NodeId(name)).Self.Info with { Id = 42 };
            await Eventually.HoldsAsync("it is added", async () =>
                (await _nodes[0].Node.ChangeMembersAsync(new ConfigurationChange.AddLearner(self), default)).Outcome == ChangeOutcome.Done);
        }

        await node.StartAsync();
        return node;
    }
}
