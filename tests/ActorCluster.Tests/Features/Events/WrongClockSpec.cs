using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Machine;
using Xunit;

namespace ActorCluster.Tests.Events;

public sealed class WrongClockSpec
{
    [Fact]
    public async Task An_event_from_last_month_gets_the_time_of_the_cluster()
    {
        var began = DateTimeOffset.UtcNow;
        await using var cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory("actorcluster-").FullName, [new("n1")], "");
        var publish = new Machine.Wire.Operation { Publish = new() { Topic = "t" } };
        publish.Publish.Events.Add(item: new());

        (await cluster.Nodes[0].ExecuteAsync(CommandBytes.Of(began.AddDays(-30), publish), CancellationToken.None)).EnsureSuccess();

        var stored = await cluster.Nodes[0].Topics.SubscribeAsync("t", new(1)).FirstAsync();
        Assert.True(stored.AtUnixMs >= began.ToUnixTimeMilliseconds());
    }

    [Theory]
    [InlineData(3)]
    [InlineData(1)]
    public async Task A_command_from_next_month_expires_no_event(int nodes)
    {
        NodeId[] names = [.. Enumerable.Range(1, nodes).Select(i => new NodeId($"n{i}"))];
        await using var cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory("actorcluster-").FullName, names, "");
        var topics = cluster.Nodes[0].Topics;
        await topics.ConfigureAsync("audit", new TopicOptions { MaxAgeMs = 7 * 86_400_000L });
        await PublishAsync();
        foreach (var node in cluster.Nodes)
        {
            var put = new Machine.Wire.Operation { Put = new() { Key = Google.Protobuf.ByteString.CopyFromUtf8("k") } };
            (await node.ExecuteAsync(CommandBytes.Of(DateTimeOffset.UtcNow.AddDays(30), put), CancellationToken.None)).EnsureSuccess();
        }

        await PublishAsync();
        var read = await cluster.Nodes[0].ReadAsync(new TopicStatusQuery("audit"), Consistency.Linearizable, CancellationToken.None);
        Assert.Equal(1, Assert.Single(((TopicStatuses)read.Result!).Topics).FirstOffset);

        async Task PublishAsync() => (await topics.PublishAsync("audit", [new NewEvent("", "", "1"u8.ToArray())])).EnsureSuccess();
    }
}
