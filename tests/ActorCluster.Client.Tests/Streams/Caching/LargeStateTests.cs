using System.Text.Json.Serialization;
using ActorCluster.Client;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Aggregates.Caching;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Caching;

public sealed class LargeStateTests(StreamsHost fixture) : StreamsSuite(fixture)
{
    private static int s_applied;
    private static int s_deserialized;

    [Fact]
    public async Task A_record_that_is_declared_immutable_applies_each_event_at_most_twice()
    {
        var baskets = Cluster.Streams.Of<Basket>(Topic);
        for (var command = 0; command < 300; command++)
        {
            await baskets.UpdateAsync("k", _ => [new Picked("tea")]);
        }

        Assert.Equal(300, (await baskets.LoadAsync("k")).State!.Items.Count);
        Assert.InRange(s_applied, 299, 600);
    }

    [Fact]
    public async Task A_large_mutable_state_is_read_about_twice_for_a_command_and_stays_each_callers_own()
    {
        var carts = Cluster.Streams.Of<Cart>(Topic);
        await carts.UpdateAsync("k", _ => Enumerable.Repeat(new Picked(new('x', 100)), 200));
        for (var command = 0; command < 100; command++)
        {
            var updated = await carts.UpdateAsync("k", cart =>
            {
                Assert.Equal(200 + command, cart!.Items.Count);
                cart.Items.Clear();
                return [new Picked("tea")];
            });
            updated.State!.Items.Clear();
        }

        Assert.InRange(s_deserialized, 200, 220);
    }

    [Fact]
    public void A_declaration_that_the_class_contradicts_is_a_mistake() =>
        Assert.Collection(
            AggregateType<FalsePromise>.Unchecked.Mistakes,
            mistake => Assert.Contains("Apply(Picked) returns nothing", mistake),
            mistake => Assert.Contains("Id or Version is set in place", mistake));

    [Fact]
    public void The_size_of_a_declared_state_counts_its_items()
    {
        string[] items = [new('a', 10_000), new('b', 10_000)];

        Assert.InRange(ObjectSizes.Estimate(new Basket([.. items])), 40_000, 41_000);
        Assert.InRange(ObjectSizes.Estimate(new Basket(items.ToList())), 40_000, 41_000);
        Assert.InRange(ObjectSizes.Estimate(items.ToDictionary(item => item, _ => new byte[5000])), 50_000, 51_000);
    }

    public sealed record Picked(string Item);

    [Aggregate(IsImmutable = true)]
    public sealed record Basket(IReadOnlyList<string> Items)
    {
        public static Basket Create(Picked picked) => new([picked.Item]);

        public Basket Apply(Picked picked)
        {
            Interlocked.Increment(ref s_applied);
            return new([.. Items, picked.Item]);
        }
    }

    public sealed class Cart : IJsonOnDeserialized
    {
        public List<string> Items { get; set; } = [];

        public void Apply(Picked picked) => Items.Add(picked.Item);

        void IJsonOnDeserialized.OnDeserialized() => Interlocked.Increment(ref s_deserialized);
    }

    [Aggregate(IsImmutable = true)]
    public sealed class FalsePromise
    {
        private FalsePromise()
        {
        }

        public string Id { get; set; } = "";

        public void Apply(Picked picked) => Id = picked.Item;
    }
}
