using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Tests.Client.Streams;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Client.Consumers;

public sealed class HandlerStreamsTests : ConsumerTestBase
{
    private string _space = "default";

    private delegate Task Script(TopicEvent<SeatWanted> wish, IAggregateStore<Seat> seats);

    [Theory]
    [InlineData("default")]
    [InlineData("acme")]
    public async Task Of_two_handlers_that_load_a_free_seat_one_gives_it_away(string space)
    {
        _space = space;
        var loads = 0;
        var bothLoaded = new TaskCompletionSource();
        await using var host = await RunAsync(["ann", "bob"], async (wish, seats) =>
        {
            var seat = await seats.LoadAsync("1a");
            if (Interlocked.Increment(ref loads) == 2)
            {
                bothLoaded.SetResult();
            }

            await bothLoaded.Task;
            if (seat.State is null)
            {
                wish.Commit.AppendUnchecked("seats", "1a", null, new SeatGiven());
            }
        });

        Assert.Equal(1, await GuestsAsync(host));
        Assert.Equal(3, loads);
    }

    [Fact]
    public async Task A_handler_does_not_conflict_with_its_own_direct_write()
    {
        await using var host = await RunAsync(["ann"], async (wish, seats) =>
        {
            await seats.LoadAsync("1a");
            await seats.UpdateAsync("1a", "request", _ => [new SeatGiven()]);
            wish.Commit.AppendUnchecked("seats", "1a", null, new SeatGiven());
        });

        Assert.Equal(2, await GuestsAsync(host));
    }

    [Fact]
    public async Task Handlers_store_snapshots()
    {
        await using var host = await RunAsync(Enumerable.Repeat("ann", 12), async (wish, seats) =>
        {
            await seats.LoadAsync("1a");
            wish.Commit.AppendUnchecked("seats", "1a", null, new SeatGiven());
        });

        using var other = host.Services.GetRequiredService<ClusterNode>().CreateClient();
        var applied = AppliedEvents.StartCounting();
        Assert.Equal(12, (await other.Streams.Of<Seat>().LoadAtAsync("1a", version: 12)).State!.Guests);
        Assert.Equal(2, applied.Value);
    }

    private async Task<int> GuestsAsync(ActorClusterTestHost host) =>
        (await host.Cluster.InSpace(_space).Streams.Of<Seat>().LoadAsync("1a")).State!.Guests;

    private async Task<ActorClusterTestHost> RunAsync(IEnumerable<string> guests, Script script)
    {
        var tenant = _space == "default" ? null : _space;
        var host = await StartAsync(services => services.AddSingleton(script).AddAggregate<Seat>().AddConsumer<Seating>("g", options =>
        {
            options.Concurrency = 2;
            options.Spaces = tenant;
        }));
        if (tenant is not null)
        {
            await host.Cluster.Spaces.CreateAsync(tenant);
        }

        var cluster = host.Cluster.InSpace(_space);
        await cluster.Topics.PublishAsync("t", [.. guests.Select(guest => NewEvent.For(guest, new SeatWanted()))]);
        await DrainedAsync(cluster);
        return host;
    }

    [Topic("t")]
    private sealed record SeatWanted;

    [Topic("seats")]
    private sealed record SeatGiven;

    [Aggregate(SnapshotEvery = 5)]
    private sealed class Seat
    {
        public int Guests { get; set; }

        public void Apply(SeatGiven given)
        {
            AppliedEvents.Count();
            Guests++;
        }
    }

    private sealed class Seating(Script script, IAggregateStore<Seat> seats) : ITopicHandler<SeatWanted>
    {
        public Task HandleAsync(TopicEvent<SeatWanted> received, CancellationToken cancellationToken) => script(received, seats);
    }
}
