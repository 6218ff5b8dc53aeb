using ActorCluster.Client;
using ActorCluster.Testing;
using ActorCluster.Tests.Harness;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Decisions;

/// <summary>No aggregate is registered here, and the host names no service.</summary>
public sealed class SideDoorTests
{
    private static readonly Dictionary<string, (string Mistake, Func<IActorCluster, Task> Run)> Doors = new()
    {
        ["misspelled in a store"] = ("Misspelled takes no Issued", cluster => cluster.Streams.Of<Misspelled>().LoadAsync("1")),
        ["misspelled in a commit"] =
            ("Misspelled takes no Issued", cluster => cluster.CommitAsync(each => each.LoadAsync<Misspelled>("1"))),
        ["subclass"] = ("Box.Apply(Issued) can never", cluster => cluster.Streams.Of<Row>().UpdateAsync("2", _ => [new Opened()])),
        ["plain publish"] = ("a plain publish", cluster => cluster.Topics.PublishAsync("1", new Issued())),
        ["delayed publish"] = ("a delayed event", cluster => cluster.Topics.PublishLaterAsync("1", new Issued(), TimeSpan.FromDays(1))),
        ["delayed in a commit"] =
            ("a delayed event", cluster => cluster.CommitAsync(new AtomicCommit().PublishLater("1", new Issued(), TimeSpan.FromDays(1)))),
        ["delayed elsewhere"] =
            ("would not find it", cluster => cluster.CommitAsync(new AtomicCommit().PublishLater("t", "1", new Issued(), TimeSpan.Zero))),
        ["ID in a store"] = ("a GuestId is not the ID of Seat", cluster => cluster.Streams.Of<Seat>().LoadAsync(new GuestId(1))),
        ["ID in a commit"] = ("a GuestId is not the ID", cluster => cluster.CommitAsync(commit => commit.LoadAsync<Seat>(new GuestId(1)))),
        ["ID to forget"] = ("a GuestId is not the ID", cluster => cluster.CommitAsync(new AtomicCommit().Forget<Seat>(new GuestId(1)))),
    };

    [Topic("seats")]
    private interface ISeatEvent;

    [Fact]
    public async Task Each_is_refused_and_stores_nothing()
    {
        await using var host = await StartAsync();

        await Assert.AllAsync(Doors, async door => Assert.Contains(
            door.Value.Mistake, (await Assert.ThrowsAnyAsync<InvalidOperationException>(() => door.Value.Run(host.Cluster))).Message));

        await host.Clock.AdvanceAsync(TimeSpan.FromDays(2));
        Assert.Equal(["Opened"], await host.Cluster.Topics.ReadAsync("seats").Select(each => each.Type).ToListAsync());
    }

    [Fact]
    public async Task An_override_an_own_ID_a_key_and_an_unchecked_batch_pass()
    {
        await using var host = await StartAsync();
        var seats = host.Cluster.Streams.Of<Seat>();

        await seats.UpdateAsync(new SeatId(1), _ => [new Issued()]);
        await seats.UpdateAsync(1, _ => [new Issued()]);
        await seats.UpdateAsync(StreamKey.Of(new GuestId(1)), _ => [new Issued()]);
        await host.Cluster.Topics.PublishAllAsync(
            [new EventBatch("seats", [NewEvent.For("1", new Issued())]) { Delay = TimeSpan.FromHours(1), IsUnchecked = true }]);
        await host.Clock.AdvanceAsync(TimeSpan.FromDays(1));

        Assert.Equal(4, (await seats.LoadAsync("1")).State!.Tickets);
        Assert.Equal(8, (await host.Cluster.Streams.Of<Priced>().LoadAsync(new GuestId(1))).State!.Price);
    }

    /// <summary>The host has used one class as the aggregate of the topic.</summary>
    private async Task<ActorClusterTestHost> StartAsync()
    {
        var host = await ActorClusterTestHost.StartAsync();
        await host.Cluster.CommitAsync(commit => commit.UpdateAsync<Seat>("1", _ => [new Opened()]));
        return host;
    }

    private readonly record struct SeatId(int Value);

    private readonly record struct GuestId(int Value);

    private sealed record Opened : ISeatEvent;

    private sealed record Issued : ISeatEvent;

    private sealed record Seat(SeatId Id, int Tickets)
    {
        public static Seat Create(Opened opened) => new(default, Tickets: 0);

        public Seat Apply(Issued issued) => this with { Tickets = Tickets + 1 };
    }

    private sealed record Misspelled(int Tickets)
    {
        public static Misspelled Create(Opened opened) => new(Tickets: 0);

        public Misspelled Aply(Issued issued) => new(Tickets + 1);
    }

    private record Row(int Events)
    {
        public static Row Create(Opened opened) => new Box(Events: 1);

        public Row Apply(ISeatEvent any) => this with { Events = Events + 1 };
    }

    private sealed record Box(int Events) : Row(Events)
    {
        public Box Apply(Issued issued) => new(Events + 2);
    }

    private record Priced(int Price)
    {
        public static Priced Create(Opened opened) => new Doubled(Price: 0);

        public virtual Priced Apply(Issued issued) => new(Price + 1);
    }

    private sealed record Doubled(int Price) : Priced(Price)
    {
        public override Doubled Apply(Issued issued) => new(Price + 2);
    }
}
