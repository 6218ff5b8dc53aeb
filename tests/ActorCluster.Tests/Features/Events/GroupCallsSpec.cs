using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Events;
using ActorCluster.Machine.Wire;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.Tests.Events;

public sealed class GroupCallsSpec : PatientTestKit
{
    private readonly SetClock _clock = new();

    [Fact]
    public async Task Extending_at_a_node_that_lags_uses_the_newest_options_of_the_group()
    {
        var (current, lagging) = (new FakeReplica(Sys), new FakeReplica(Sys));
        await HoldAnEventAsync(lagging);
        var generation = await HoldAnEventAsync(current);
        await CallsOf(current).ChangeAsync(new ConfigureGroup("t", "g", new GroupOptions { RedeliverAfterMs = 600_000 }), default);

        await CallsOf(new LaggingReplica(current, lagging))
            .ChangeAsync(new SettleEvents("t", "g", "m", generation, Settlement.Extend, [1]), default);

        _clock.Now += TimeSpan.FromMinutes(9);
        Assert.Empty((await CallsOf(current).ReceiveAsync(new ReceiveEvents("t", "g", "other", 1), TimeSpan.Zero, default)).Events);
        Assert.Equal(generation, current.Ask<ReceiveDue>(new ReceiveDueQuery("t", "g", "m")).Generation);
    }

    [Fact]
    public async Task A_repeated_call_is_told_only_of_attempts_that_may_have_taken_effect()
    {
        Queue<Failure.Types.Code> failures = new([Failure.Types.Code.Unavailable, Failure.Types.Code.OutcomeUnknown]);
        List<bool> told = [];
        await CallsOf(new FakeReplica(Sys)).RepeatAsync(
            mayBeDone =>
            {
                told.Add(mayBeDone);
                return failures.TryDequeue(out var code) ? throw new CommandFailedException(new() { Code = code }) : Task.FromResult(0);
            },
            default);
        Assert.Equal([false, false, true], told);
    }

    [Fact]
    public async Task Only_one_waiting_member_tries_to_stand_in_for_a_silent_one()
    {
        var replica = new FakeReplica(Sys);
        var topics = new TopicService(replica, new Signals(), Settings, _clock);
        await topics.ConfigureGroupAsync("t", "g", new() { RedeliverAfterMs = 600_000, SessionTimeoutMs = 9000 });
        await HoldAnEventAsync(replica);
        var events = Enumerable.Range(0, 40).Select(key => new Core.Events.NewEvent("", $"{key}", "1"u8.ToArray()));
        var members = "abc".Select(name => new ReceiveEvents("t", "g", $"{name}", 100)).ToList();
        _clock.Now += TimeSpan.FromSeconds(8);
        await ReceiveOwnEventsAsync();
        await topics.PublishAsync("t", events);
        await ReceiveOwnEventsAsync();
        _clock.Now += TimeSpan.FromSeconds(1);
        var slow = new SlowReplica(replica);
        var calls = CallsOf(slow);
        using var stop = new CancellationTokenSource();

        var waiting = members.ConvertAll(member => calls.ReceiveAsync(member, TimeSpan.FromMinutes(1), stop.Token));
        slow.Commit.SetResult();

        Assert.NotEmpty((await waiting[0]).Events);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(waiting));
        Assert.Equal(1, slow.Commands);

        Task ReceiveOwnEventsAsync() => Task.WhenAll(members.Select(member => topics.Calls.ReceiveAsync(member, TimeSpan.Zero, default)));
    }

    private GroupCalls CallsOf(IReplica replica) => new(replica, new Signals(), Settings, _clock);

    private static EventSettings Settings => new(TimeSpan.FromSeconds(5), 500, 1 << 20);

    private async Task<long> HoldAnEventAsync(FakeReplica replica)
    {
        var topics = new TopicService(replica, new Signals(), Settings, _clock);
        await topics.PublishAsync("t", [new Core.Events.NewEvent("type", "key", "1"u8.ToArray())]);
        return (await topics.Calls.ReceiveAsync(new ReceiveEvents("t", "g", "m", 1), TimeSpan.Zero, default)).Generation;
    }

    /// <summary>Its commands wait until the test commits them.</summary>
    private sealed class SlowReplica(IReplica replica) : IReplica
    {
        public NodeId Name => replica.Name;

        public TaskCompletionSource Commit { get; } = new();

        public int Commands { get; private set; }

        public async Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken)
        {
            Commands++;
            await Commit.Task;
            return await replica.ExecuteAsync(command, cancellationToken);
        }

        public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken) =>
            replica.ReadAsync(query, level, cancellationToken);
    }

    private sealed class LaggingReplica(IReplica current, IReplica lagging) : IReplica
    {
        public NodeId Name => current.Name;

        public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken) =>
            current.ExecuteAsync(command, cancellationToken);

        public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken) =>
            (level.Consistency == Consistency.Local ? lagging : current).ReadAsync(query, level, cancellationToken);
    }
}
