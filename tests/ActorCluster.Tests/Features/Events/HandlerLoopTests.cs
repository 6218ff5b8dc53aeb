using ActorCluster.Client;
using ActorCluster.Core.Events;
using ActorCluster.Events;
using Xunit;

namespace ActorCluster.Tests.Events;

/// <summary>Each story runs through the in-process client and through one on the network, on a topic with two events.</summary>
public sealed class HandlerLoopTests(EventNode node) : IClassFixture<EventNode>, IDisposable
{
    private const long ShortHoldMs = 8000;

    private readonly string _topic = Guid.NewGuid().ToString("N");
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Exception> _failures = [];

    public static TheoryData<bool> Libraries => [true, false];

    private TopicService Topics => node.Node.Topics;

    public void Dispose() => _stop.Dispose();

    [Theory]
    [MemberData(nameof(Libraries))]
    public async Task An_exception_refuses_its_event_and_work_that_ends_during_a_stop_is_acknowledged(bool isEmbedded)
    {
        var group = await HandleAsync(isEmbedded, offset => offset == 1 ? throw new TaskCanceledException("no bank") : _stop.CancelAsync());

        Assert.Equal((2, 1, "no bank"), (group.Position, group.DeadLetters, Assert.Single(_failures).Message));
        var dead = await Topics.SubscribeAsync($"{_topic}.g.dead", Offset.First).FirstAsync();
        Assert.Equal("TaskCanceledException: no bank", dead.Headers["dead-letter-reason"]);
    }

    [Theory]
    [MemberData(nameof(Libraries))]
    public async Task An_extension_without_a_time_keeps_the_longer_time_of_a_handler(bool isEmbedded)
    {
        await PublishAsync(holdMs: 600_000);
        await SeekToLastAsync();
        long? untilUnixMs = null;
        await EndAsync(TopicsOf(isEmbedded)
            .ReceiveAsync(_topic, "g").HandleAsync((each, _) => WorkAsync(each.ExtendAsync), null, _stop.Token));
        Assert.True(untilUnixMs > DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds());

        async Task WorkAsync(Func<TimeSpan?, CancellationToken, Task> extend)
        {
            await Task.WhenAll(extend(TimeSpan.FromHours(2), default), extend(null, default));
            untilUnixMs = (await GroupAsync()).Delivery?.UntilUnixMs;
            await _stop.CancelAsync();
        }
    }

    [Theory]
    [MemberData(nameof(Libraries))]
    public async Task A_short_extension_does_not_cost_a_handler_its_event(bool isEmbedded)
    {
        await PublishAsync(holdMs: 600_000);
        await SeekToLastAsync();
        var (instant, leftMs) = (TimeSpan.FromMilliseconds(1), 0L);
        var member = TopicsOf(isEmbedded).ReceiveAsync(_topic, "g")
            .HandleAsync((each, token) => WorkAsync(each.ExtendAsync(instant, token)), null, _stop.Token);
        var group = await EndAsync(member);
        Assert.Equal((2, 0, true), (group.Position, group.DeadLetters, leftMs > 0));

        async Task WorkAsync(Task extension)
        {
            await extension;
            leftMs = (await GroupAsync()).Delivery?.UntilUnixMs - DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() ?? 0;
            await _stop.CancelAsync();
        }
    }

    [Fact]
    public async Task An_event_is_still_extended_after_the_extension_of_its_handler_has_failed()
    {
        await PublishAsync(ShortHoldMs);
        var member = TopicsOf(isEmbedded: true).ReceiveAsync(_topic, "g").HandleAsync(
            async (each, token) =>
            {
                await Assert.ThrowsAsync<ActorClusterException>(() => each.ExtendAsync(TimeSpan.FromDays(2), token));
                await UntilExtendedAsync();
                await _stop.CancelAsync();
            },
            cancellationToken: _stop.Token);
        Assert.Equal(0, (await EndAsync(member)).DeadLetters);
    }

    [Theory]
    [MemberData(nameof(Libraries))]
    public async Task The_member_goes_on_after_the_group_has_taken_its_event_back(bool isEmbedded)
    {
        var group = await HandleAsync(
            isEmbedded, offset => offset == 1 ? SeekToLastAsync() : _stop.CancelAsync());
        Assert.Equal(2, group.Position);
        Assert.Contains("is fenced", Assert.Single(_failures).Message);
    }

    [Theory]
    [MemberData(nameof(Libraries))]
    public async Task A_stop_costs_the_interrupted_event_no_attempt(bool isEmbedded)
    {
        var group = await HandleAsync(isEmbedded, async _ =>
        {
            await _stop.CancelAsync();
            _stop.Token.ThrowIfCancellationRequested();
        });
        Assert.Equal((2, 0, 0), (group.Lag, group.DeadLetters, _failures.Count));
    }

    [Theory]
    [MemberData(nameof(Libraries))]
    public async Task A_slow_handler_has_its_events_extended_also_during_a_stop(bool isEmbedded)
    {
        var group = await HandleAsync(isEmbedded, _ => Task.WhenAll(_stop.CancelAsync(), UntilExtendedAsync()), ShortHoldMs);
        Assert.Equal((1, 0, 0), (group.Position, group.DeadLetters, _failures.Count));
    }

    [Fact, Long]
    public async Task Later_events_are_extended_after_the_handler_has_given_its_own_up()
    {
        await PublishAsync(ShortHoldMs);
        var member = TopicsOf(isEmbedded: true).ReceiveAsync(_topic, "g").HandleAsync(
            async (each, token) =>
            {
                await each.DeadLetterAsync("no", token);
                await UntilExtendedAsync();
                await UntilExtendedAsync();
                await _stop.CancelAsync();
            },
            cancellationToken: _stop.Token);
        Assert.Equal(1, (await EndAsync(member)).DeadLetters);
    }

    [Fact]
    public async Task A_handler_whose_event_is_lost_is_canceled()
    {
        await PublishAsync(holdMs: 1000);
        var member = TopicsOf(isEmbedded: true).ReceiveAsync(_topic, "g").HandleAsync(
            async (_, token) =>
            {
                await SeekToLastAsync();
                await new TaskCompletionSource().Task.WaitAsync(token);
            },
            failed: (_, cause) =>
            {
                _failures.Add(cause);
                _stop.Cancel();
            },
            _stop.Token);
        Assert.Equal(1, (await EndAsync(member)).Position);
        Assert.Contains("has taken its event back", _failures[0].Message);
    }

    private ITopicsClient TopicsOf(bool isEmbedded) => isEmbedded ? node.Node.Api.Topics : node.Client.Topics;

    private Task SeekToLastAsync() => Topics.ChangeAsync(new SeekGroup(_topic, "g", StartAt.Last));

    private async Task UntilExtendedAsync()
    {
        var first = (await GroupAsync()).Delivery!.UntilUnixMs;
        await Eventually.HoldsAsync("the events are extended", async () => (await GroupAsync()).Delivery?.UntilUnixMs > first);
    }

    private async Task PublishAsync(long holdMs)
    {
        await Topics.ConfigureGroupAsync(_topic, "g", new() { MaxAttempts = 1, RedeliverAfterMs = holdMs });
        await Topics.PublishAllAsync([new(_topic, [new("", "a", "1"u8.ToArray()), new("", "b", "2"u8.ToArray())])]);
    }

    private async Task<GroupStatus> EndAsync(Task member)
    {
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => member.WaitAsync(LocalCluster.Patience));
        return await GroupAsync();
    }

    private async Task<GroupStatus> HandleAsync(bool isEmbedded, Func<long, Task> handle, long holdMs = 60_000)
    {
        await PublishAsync(holdMs);
        var member = TopicsOf(isEmbedded).ReceiveAsync(_topic, "g").HandleAsync((each, _) => handle(each.Offset), Failed, _stop.Token);
        return await EndAsync(member);

        void Failed(object each, Exception cause) => _failures.Add(cause);
    }

    private async Task<GroupStatus> GroupAsync() => (await Topics.ListGroupsAsync(_topic))[0];
}
