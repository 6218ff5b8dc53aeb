using ActorCluster.Hocon;
using ActorCluster.Hosting;
using ActorCluster.Kv.Wire;
using ActorCluster.Settings;
using ActorCluster.Tests.Client;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Replication;

public sealed class NamelessMemberTests
{
    [Fact]
    public async Task A_node_that_has_removed_its_nameless_member_adds_itself_also_after_a_failure()
    {
        var settings = NodeSettings.Read(HoconFile.Parse(ServedNode.Member("n4")), new("n4"));
        var voter = new Member { ID = 1, Name = "n1" };
        var nameless = new Member { ID = 7, IsLearner = true, PeerURLs = { $"http://{settings.Self.Remoting}" } };
        await using var cluster = await ScriptedNode.StartAsync(
            Answer(new MemberListResponse { Members = { voter, nameless } }),
            Answer(new MemberRemoveResponse()),
            ScriptedNode.Refuse(14, "etcdserver: unhealthy cluster", code: ActorCluster.Client.ErrorCodes.Unavailable),
            Answer(new MemberListResponse { Members = { voter } }),
            Answer(new MemberAddResponse()),
            Answer(new MemberListResponse { Members = { voter, new Member(nameless) { Name = "n4" } } }));
        Assert.True(HostPort.TryParse(cluster.Address, out var address));

        var known = await new ClusterLookup(Akka.Event.NoLogger.Instance).MembersAsync(settings with { Join = [address] }, default);

        Assert.Equal(7ul, known.Members.Find(settings.Name)?.Id);
        Assert.Equal(2, cluster.Calls.Count(call => call.EndsWith("MemberAdd", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_member_is_added_although_an_earlier_request_has_removed_it_first(bool isRepair)
    {
        var settings = NodeSettings.Read(HoconFile.Parse(ServedNode.Member("n4")), new("n4"));
        var voter = new Member { ID = 1, Name = "n1" };
        var old = new Member { ID = 7, Name = isRepair ? "n4" : "", IsLearner = true, PeerURLs = { $"http://{settings.Self.Remoting}" } };
        await using var cluster = await ScriptedNode.StartAsync(
            Answer(new MemberListResponse { Members = { voter, old } }),
            ScriptedNode.Refuse(5, "etcdserver: member not found"),
            Answer(new MemberListResponse { Members = { voter } }),
            Answer(new MemberAddResponse()),
            Answer(new MemberListResponse { Members = { voter, new Member(old) { Name = "n4" } } }));
        Assert.True(HostPort.TryParse(cluster.Address, out var address));

        await (isRepair
            ? (Task)Server.Nodes.MemberRepair.AdmitAgainAsync(settings, [cluster.Address], new(null), default)
            : new ClusterLookup(Akka.Event.NoLogger.Instance).MembersAsync(settings with { Join = [address] }, default));

        Assert.Single(cluster.Calls, call => call.EndsWith("MemberAdd", StringComparison.Ordinal));
    }

    private static Func<HttpContext, Task> Answer(IMessage message) => async context =>
    {
        context.Response.ContentType = "application/grpc";
        await context.Response.Body.WriteAsync((byte[])[0, 0, 0, 0, (byte)message.CalculateSize(), .. message.ToByteArray()]);
        context.Response.AppendTrailer("grpc-status", "0");
    };
}
