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
        ["commit"] = ("UpdateAsync<Product>", cluster => cluster.CommitAsync(new AtomicCommit().Publish("cup", new Stocked(1)))),
        ["function"] = ("UpdateAsync<Product>", cluster => cluster.CommitAsync(async commit => commit.Publish("cup", new Stocked(1)))),
        ["topic"] = ("topic 'wishes'", cluster => cluster.Topics.PublishAsync("whishes", "cup", new Wished("cup"))),
        ["store"] = ("topic 'products'", cluster => cluster.Streams.Of<Product>("produtcs").UpdateAsync("cup", Product.Add(1))),
        ["topic as key"] = ("UpdateAsync<Product>", cluster => cluster.Topics.PublishAsync("products", new Stocked(1))),
    };

    [Topic("doors")]
    private interface IDoorEvent;

    public static TheoryData<string> Ways => [.. s_ways.Keys];

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task An_unchecked_way_is_refused_also_by_a_client_without_a_host(string way)
    {
        var (fix, call) = s_ways[way];
        await Products.UpdateAsync("cup", Product.Add(5));

        Assert.Contains(fix, (await Assert.ThrowsAsync<InvalidOperationException>(() => call(Cluster))).Message);
        Assert.Equal(1, (await Products.LoadAsync("cup")).Version);

        using var other = NewInstance();
        await other.Streams.Of<Product>().LoadAsync("cup");
        Assert.Contains(fix, (await Assert.ThrowsAnyAsync<InvalidOperationException>(() => call(other))).Message);
    }

    [Fact]
    public async Task A_batch_that_names_its_risk_is_allowed()
    {
        await Products.UpdateAsync("cup", Product.Add(1));
        await Cluster.Topics.PublishAllAsync([new("products", [NewEvent.For("cup", new Stocked(10))]) { IsUnchecked = true }]);

        Assert.Equal(11, await LeftAsync("cup"));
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
        var mistakes = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync<SloppyDoor>());

        Assert.Contains("SloppyDoor takes no Shut", mistakes.Message);
        Assert.Contains("SloppyDoor takes no Knocked", mistakes.Message);
        await StartAsync<DeafDoor>();
        var odd = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync<OddDoor>());
        Assert.Contains("ignores Wished", odd.Message);
    }

    private static async Task StartAsync<T>()
        where T : class
    {
        await using var host = await ActorClusterTestHost.StartAsync(services => services.AddAggregate<T>());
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
