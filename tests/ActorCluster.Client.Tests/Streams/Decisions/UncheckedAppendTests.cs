using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Decisions;

public sealed class UncheckedAppendTests : ProductHost
{
    private static readonly Dictionary<string, (string Fix, Func<IActorCluster, Task> Call)> s_ways = new()
    {
        ["publish"] = ("UpdateAsync<Product>", cluster => cluster.Topics.PublishAsync("cup", new Stocked(1))),
        ["raw"] = ("UpdateAsync<Product>", cluster => cluster.Topics.PublishAsync("products", new NewEvent("Stocked", "cup", "{}"))),
        ["append"] = ("UpdateAsync<Product>", cluster => cluster.Streams.AppendAsync("products", "cup", null, [new Stocked(1)])),
        ["commit"] = ("UpdateAsync<Product>", cluster => cluster.CommitAsync(new AtomicCommit().Publish("cup", new Stocked(1)))),
        ["function"] = ("UpdateAsync<Product>", cluster => cluster.CommitAsync(async commit => commit.Publish("cup", new Stocked(1)))),
        ["topic"] = ("topic 'wishes'", cluster => cluster.Topics.PublishAsync("whishes", "cup", new Wished("cup"))),
        ["store"] = ("topic 'products'", cluster => cluster.Streams.Of<Product>("produtcs").UpdateAsync("cup", Product.Add(1))),
        ["topic as key"] = ("UpdateAsync<Product>", cluster => cluster.Topics.PublishAsync("products", new Stocked(1))),
        ["two loads"] = ("loaded twice", AppendToTwoLoadsAsync),
    };

    [Topic("doors")]
    private interface IDoorEvent;

    public static TheoryData<string> Ways => [.. s_ways.Keys];

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task An_unchecked_way_is_refused_only_with_the_new_defaults(string way)
    {
        var (fix, call) = s_ways[way];
        await Products.UpdateAsync("cup", Product.Add(5));

        Assert.Contains(fix, (await Assert.ThrowsAsync<InvalidOperationException>(() => call(Cluster))).Message);
        Assert.Equal(1, (await Products.LoadAsync("cup")).Version);

        using var earlier = NewInstance();
        await call(earlier);
    }

    [Fact]
    public async Task The_way_out_delayed_events_and_an_append_to_one_load_stay_allowed()
    {
        await Cluster.CommitAsync(new AtomicCommit().Append(await Products.LoadAsync("cup"), new Stocked(1)));
        await Cluster.Topics.PublishAllAsync([new("products", [NewEvent.For("cup", new Stocked(10))]) { IsUnchecked = true }]);
        await Cluster.Topics.PublishLaterAsync("cup", new Stocked(100), TimeSpan.FromMinutes(1));
        await Host.Clock.AdvanceAsync(TimeSpan.FromMinutes(2));
        Assert.Equal(111, await LeftAsync("cup"));
    }

    [Theory]
    [InlineData("publish", 1)]
    [InlineData("update", 1)]
    [InlineData("function", 1)]
    [InlineData("request", 0)]
    public async Task A_handler_needs_its_commit_or_a_request_ID(string way, int deadLetters)
    {
        Script = wish => way switch
        {
            "publish" => Task.FromResult(wish.Commit.Publish("cup", new Stocked(1))),
            "update" => Products.UpdateAsync("cup", Product.Add(1)),
            "function" => Cluster.CommitAsync(commit => commit.UpdateAsync("cup", Product.Add(1))),
            _ => Products.UpdateAsync("cup", wish.Key, Product.Add(1)),
        };

        Assert.Equal(deadLetters, await WishAsync());
        Assert.Equal(1 - deadLetters, (await Products.LoadAsync("cup")).Version);
    }

    [Fact]
    public async Task An_aggregate_must_take_each_event_or_ignore_it()
    {
        var mistakes = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync<SloppyDoor>(ReleaseDefaults.V0_10));

        Assert.Contains("SloppyDoor takes no Shut", mistakes.Message);
        Assert.Contains("SloppyDoor takes no Knocked", mistakes.Message);
        await StartAsync<SloppyDoor>(ReleaseDefaults.V0_9);
        await StartAsync<DeafDoor>(ReleaseDefaults.V0_10);
        var odd = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync<OddDoor>(ReleaseDefaults.V0_9));
        Assert.Contains("ignores Wished", odd.Message);
    }

    private static async Task StartAsync<T>(ReleaseDefaults defaults)
        where T : class
    {
        await using var host = await ActorClusterTestHost.StartAsync(services =>
            services.AddActorClusterService("doors", defaults).AddAggregate<T>());
    }

    private static async Task AppendToTwoLoadsAsync(IActorCluster cluster)
    {
        var products = cluster.Streams.Of<Product>();
        await cluster.CommitAsync(new AtomicCommit()
            .Append(await products.LoadAsync("cup"), new Stocked(-4))
            .Append(await products.LoadAsync("cup"), new Stocked(-4)));
    }

    private sealed record Built : IDoorEvent;

    private sealed record Shut : IDoorEvent;

    private sealed record Knocked : IDoorEvent;

    private record SloppyDoor
    {
        public static SloppyDoor Create(Built built) => new HeardDoor();

        public SloppyDoor Aply(Shut shut) => this;
    }

    private sealed record HeardDoor : SloppyDoor
    {
        public SloppyDoor Apply(Knocked knocked) => this;
    }

    [Aggregate(Ignores = [typeof(Knocked)])]
    private sealed record DeafDoor
    {
        public static DeafDoor Create(Built built) => new();

        public DeafDoor Apply(Shut shut) => this;
    }

    [Aggregate(Ignores = [typeof(Wished)])]
    private sealed record OddDoor
    {
        public static OddDoor Create(Built built) => new();
    }
}
