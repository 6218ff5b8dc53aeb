using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Events;
using ActorCluster.Machine;
using ActorCluster.Settings;
using Xunit;
using Answer = ActorCluster.Machine.Wire.Answer;

namespace ActorCluster.Tests.Events;

public sealed class KeySubscriptionTests : PatientTestKit
{
    [Fact]
    public async Task The_events_of_other_keys_cost_a_subscription_no_read()
    {
        var replica = new CountedReplica(new(Sys));
        var signals = new Signals();
        var topics = new TopicService(replica, signals, new EventSettings(TimeSpan.FromSeconds(30), 500, 1 << 20), TimeProvider.System);
        var keys = new KeySubscriptions(replica, topics, TimeProvider.System);
        using var memory = new SubscriberMemory(new(1 << 20, TimeProvider.System), abort: () => { });
        await AppendAsync("cup");
        await using var pages = keys.PagesAsync("t", "cup", new(2), skipsRemoved: false, memory, versions: null, default)
            .GetAsyncEnumerator();
        var next = pages.MoveNextAsync();

        for (var other = 0; other < 50; other++)
        {
            await AppendAsync("plate");
        }

        await AppendAsync("cup");

        Assert.True(await next);
        Assert.Equal((52, 2), (Assert.Single(pages.Current).Offset.Value, replica.Reads));

        async Task AppendAsync(string key)
        {
            var publish = new Publish("t", [new NewEvent("", key, "1"u8.ToArray())]) { ExpectedVersions = [new(key, KeyVersionCheck.Any)] };
            (await topics.PublishAsync(publish, default)).EnsureSuccess();
            signals.Raise("t");
            keys.Wake(new([key]));
        }
    }

    private sealed class CountedReplica(FakeReplica replica) : IReplica
    {
        public int Reads { get; private set; }

        public NodeId Name => replica.Name;

        public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken) =>
            replica.ExecuteAsync(command, cancellationToken);

        public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken)
        {
            Reads++;
            return replica.ReadAsync(query, level, cancellationToken);
        }
    }
}
