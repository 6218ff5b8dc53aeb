using System.Net;
using System.Net.Sockets;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Hocon;
using ActorCluster.Settings;
using ActorCluster.Shared;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Replication;

public sealed class NewMemberTests
{
    [Fact]
    public async Task A_node_with_another_cluster_name_stops_and_its_last_line_names_the_right_one()
    {
        await using var node = await ServedNode.AloneAsync("actorcluster.cluster-name = shop");
        await using var added = new MemberProcess(Directory.CreateTempSubdirectory("actorcluster-test-").FullName, "n2");
        await node.Node.ChangeMembersAsync(Add(added.Remoting, added.Client), default);

        added.Start(node.Client);

        Assert.NotEqual(0, await added.WhenEndedAsync());
        Assert.Matches("stopped by itself: .*actorcluster.cluster-name = \"shop\"", added.Log);
    }

    [Fact]
    public async Task Requests_about_members_end_at_a_node_that_has_no_cluster_yet()
    {
        var members = ServedNode.Member("n1") + ServedNode.Member("n2");
        await using var node = new ServedNode("n1", $"{members}actorcluster.requests.timeout = 100ms");
        await node.StartAsync();
        var change = node.Node.ChangeMembersAsync(new Core.Raft.ConfigurationChange.Promote(new("n2")), default);
        Assert.Equal(TransferOutcome.NotLeader, (await node.Node.TransferLeadershipAsync(null).WaitAsync(ServedNode.Patience)).Outcome);
        Assert.Equal(ChangeOutcome.NotLeader, (await change.WaitAsync(ServedNode.Patience)).Outcome);
    }

    [Fact]
    public async Task A_node_that_still_joins_is_no_majority_for_shared_data()
    {
        var nowhere = Server.Nodes.FreePorts.Take(1)[0];
        await using var node = new ServedNode("n2", $"{ServedNode.Member("n2")}actorcluster.join = [\"127.0.0.1:{nowhere}\"]");
        await node.StartAsync();
        var counter = node.Node.Shared.Counter("c");
        await counter.IncrementAsync(1, new(SharedLevel.One, TimeSpan.FromMinutes(1))); // The first use opens the store.
        var write = await counter.IncrementAsync(1, new(SharedLevel.Majority, TimeSpan.FromSeconds(1)));
        Assert.False(write.IsReached);
    }

    [FactNeeding("linux")]
    public async Task The_status_does_not_take_another_member_for_the_one_that_it_asks()
    {
        await using var node = await ServedNode.AloneAsync("actorcluster.listen-host = \"0.0.0.0\", actorcluster.insecure = on");
        await node.Node.ChangeMembersAsync(Add("127.0.0.2:1", $"127.0.0.2:{node.Node.Settings.Self.Client.Port}"), default);

        await Eventually.HoldsAsync("it names who answers", async () =>
            (await node.RunAsync("status")).Output.Contains("n2 is not reached: n1 answers at its address", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_repair_gives_a_learner_no_vote()
    {
        await using var node = await ServedNode.AloneAsync();
        await node.Node.ChangeMembersAsync(Add("127.0.0.1:1", "127.0.0.1:2"), default);
        var file = Path.Combine(node.Folder, "the n2.conf");
        await File.WriteAllTextAsync(file, $"{ServedNode.Member("n2")}actorcluster.join = [\"{node.Client}\"]");

        var repaired = await node.RunAsync("member", "repair", "n2", "--config", file, "--data", node.Folder);

        Assert.True(node.Node.Members.Find(new NodeId("n2")) is { Id: not 7, IsToVote: false }, repaired.ToString());
        Assert.Contains("stays a learner", repaired.Output);
        var quote = OperatingSystem.IsWindows() ? '"' : '\'';
        Assert.Contains($"--config {quote}{file}{quote} --name n2", repaired.Output);
    }

    [Fact]
    public async Task Moving_the_leader_to_a_learner_names_the_remedy()
    {
        await using var node = await ServedNode.AloneAsync();
        await node.Node.ChangeMembersAsync(Add("127.0.0.1:1", "127.0.0.1:2"), default);
        Assert.Contains("member promote n2", (await node.RunAsync("leader", "move", "n2")).Error);
    }

    [Fact, Long]
    public async Task A_cluster_takes_fifty_members_and_no_more()
    {
        await using var node = await ServedNode.AloneAsync();
        var answer = "";
        var silent = Enumerable.Range(0, 50).Select(_ => new TcpListener(IPAddress.Loopback, 0)).ToList();
        try
        {
            foreach (var port in silent)
            {
                port.Start();
                answer = await node.PostAsync("/v3/cluster/member/add", $$"""{"peerURLs": ["http://{{port.LocalEndpoint}}"]}""");
            }
        }
        finally
        {
            await node.StopAsync();
            silent.ForEach(port => port.Dispose());
        }

        Assert.Equal(50, node.Node.Members.Members.Count);
        Assert.Contains("at most 50 members", answer);
    }

    [Fact]
    public void Settings_with_more_than_fifty_members_are_refused()
    {
        Assert.Equal(50, Read(50).Members.Count);
        Assert.Contains("at most 50 members", Assert.Throws<SettingsException>(() => Read(51)).Message);

        static NodeSettings Read(int count) =>
            NodeSettings.Read(HoconFile.Parse(string.Join('\n', Enumerable.Range(1, count).Select(Member))), new NodeId("n1"));

        static string Member(int i) => $$"""actorcluster.members.n{{i}} { client = "a:{{i}}", http = "b:{{i}}", remoting = "c:{{i}}" }""";
    }

    [Theory]
    [InlineData("a:1", "a:1")]
    [InlineData("a.example:1", "A.Example.:01")]
    [InlineData("localhost:1", "[::ffff:127.0.0.1]:1")]
    [InlineData("[::1]:1", "[0:0:0:0:0:0:0:1]:1")]
    public void One_address_for_two_uses_is_refused(string one, string other) => Assert.Contains(
        $"'{one}' is given twice", Assert.Throws<ArgumentException>(() => MemberAddress.Check(Add(one, other))).Message);

    [Fact]
    public async Task Another_spelling_of_a_members_address_is_refused()
    {
        await using var node = await ServedNode.AloneAsync();
        var taken = node.Node.Settings.Self.Remoting;

        var answer = await node.Node.ChangeMembersAsync(Add($"localhost:{taken.Port}", ""), default);

        Assert.Equal(ChangeRefusal.InUse, answer.Refusal);
        Assert.Contains($"n1 is at {taken} already", answer.Text);
        Assert.Single(node.Node.Members.Members);
    }

    private static ConfigurationChange.AddLearner Add(string remoting, string client) => new(new(new NodeId("n2"), 7, remoting, client));
}
