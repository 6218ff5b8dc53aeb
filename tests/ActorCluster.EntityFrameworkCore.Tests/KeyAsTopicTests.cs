using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A header turns <c>Publish(key, data)</c> into <c>Publish(topic, NewEvent)</c>, and the compiler accepts both.</summary>
public sealed class KeyAsTopicTests(SharedNode node) : DatabaseTest(node)
{
    private static readonly Dictionary<string, string> s_user = new() { ["user"] = "ann" };

    [Fact]
    public async Task Every_method_refuses_a_key_in_place_of_the_topic()
    {
        var app = await BuildAsync(services => services.AddOutbox<ShopDb>());
        await using var db = app.NewContext();
        var plain = NewEvent.For(Topic, new Paid(7));
        NewEvent[] changed =
            [plain with { Headers = s_user }, plain with { MessageId = "1" }, plain with { ExpiresAfter = TimeSpan.FromDays(1) }];
        foreach (var paid in changed)
        {
            Assert.Contains("pass \"payments\"", Assert.Throws<ArgumentException>(() => new AtomicCommit().Publish(Topic, paid)).Message);
            Assert.Throws<ArgumentException>(() => app.Outbox.Publish(db, Topic, paid));
            await Assert.ThrowsAsync<ArgumentException>(() => Cluster.Topics.PublishAsync(Topic, paid));
            await Assert.ThrowsAsync<ArgumentException>(() => Cluster.Topics.PublishAsync(Topic, [plain, paid]));
            await Assert.ThrowsAsync<ArgumentException>(() => Cluster.Topics.PublishLaterAsync(Topic, paid, TimeSpan.Zero));
            await Assert.ThrowsAsync<ArgumentException>(() => Cluster.Topics.PublishLaterAsync(Topic, paid, DateTimeOffset.UnixEpoch));
        }

        Assert.Null(await Cluster.Topics.GetAsync(Topic));
        Assert.False(db.ChangeTracker.HasChanges());
    }

    [Fact]
    public async Task A_declared_event_still_goes_to_a_topic_that_is_named_on_purpose()
    {
        var paid = NewEvent.For(Topic, new Paid(7)) with { Headers = s_user };
        await Cluster.CommitAsync(new AtomicCommit()
            .Publish(Topic, NewEvent.Of("Paid", Topic, new Paid(7)) with { Headers = s_user })
            .Publish(Topic, NewEvent.For(Topic, new Order("1", "ann", 7)) with { Headers = s_user })
            .Publish(new EventBatch(Topic, [paid]) { IsUnchecked = true })
            .AppendUnchecked(Topic, Topic, expectedVersion: null, paid)
            .Publish("payments", paid with { Key = "payments" }));

        Assert.Equal(4, (await Cluster.Topics.GetAsync(Topic))?.LastOffset);
    }

    [Topic("payments")]
    private sealed record Paid(int Total);
}
