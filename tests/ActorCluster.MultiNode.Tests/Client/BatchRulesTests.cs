using ActorCluster.Client.Topics;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Client;

public sealed class BatchRulesTests
{
    private readonly Clock _clock = new();
    private readonly HashSet<int> _acknowledged = [];
    private readonly BatchRules _rules;

    public BatchRulesTests() => _rules = new BatchRules(holdMs: 1000, _clock);

    [Fact]
    public void An_event_waits_behind_an_unacknowledged_one_of_its_key()
    {
        Offer(["a", "b", "", "a", "b", "", "a"], () => _acknowledged.Add(1));
        Assert.Equal([3, 6], _rules.Skipped);
    }

    [Theory]
    [InlineData(60_000, 1000)]
    [InlineData(300, 300)]
    public async Task After_a_failed_extension_the_shorter_time_counts(int askedMs, int leftMs)
    {
        var failing = _rules.ExtendAsync<int>([1], 1, TimeSpan.FromMilliseconds(askedMs), (_, _) => throw new IOException(), default);
        await Assert.ThrowsAsync<IOException>(() => failing);
        Assert.Equal(leftMs, _rules.HoldOf(1).Left.TotalMilliseconds);
    }

    [Fact]
    public async Task An_extension_does_not_overtake_an_earlier_one_and_is_sent_if_that_fails()
    {
        var answer = new TaskCompletionSource<int>();
        var automatic = _rules.ExtendAsync([1], 1, null, (_, _) => answer.Task, default);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _rules.ExtendAsync([1], 1, null, EchoAsync, new(true)));
        var own = _rules.ExtendAsync([1], 1, TimeSpan.FromHours(1), (_, _) => Task.FromResult(answer.Task.IsCompleted), default);

        answer.SetException(new IOException());
        await Assert.ThrowsAsync<IOException>(() => automatic);
        Assert.True(await own);
    }

    [Fact]
    public void The_rest_is_skipped_once_half_of_the_time_is_over()
    {
        Offer(["a", "b", "c", "d"], () => _clock.NowMs += 250);
        Assert.Equal([3], _rules.Skipped);
    }

    [Fact]
    public void An_extension_covers_the_later_events_whose_time_it_does_not_shorten()
    {
        long[] offsets = [7, 2, 3, 4];
        Assert.Equal([7], _rules.Extend(offsets, 7, TimeSpan.FromMilliseconds(300)));
        Assert.Equal([3, 4], _rules.Extend(offsets, 3, TimeSpan.FromSeconds(2)));
        _clock.NowMs = 900;
        Assert.Equal([7, 2], _rules.Extend(offsets, 7, null));
        _clock.NowMs = 1800;
        Assert.Equal([2, 3, 4], _rules.Extend(offsets, 2, null));
    }

    [Fact]
    public void The_rest_is_skipped_after_a_failed_settlement()
    {
        Offer(["a", "b", "c"], _rules.Lose);
        Assert.Equal([1, 2], _rules.Skipped);
    }

    private static Task<TimeSpan?> EchoAsync(long[] offsets, TimeSpan? hold) => Task.FromResult(hold);

    private void Offer(string[] keys, Action handle)
    {
        List<long> handled = [];
        foreach (var offset in _rules.Offer(Enumerable.Range(0, keys.Length), i => (i, keys[i], _acknowledged.Contains(i))))
        {
            handled.Add(offset);
            handle();
        }

        Assert.Equal(keys.Select((_, i) => (long)i).Except(_rules.Skipped), handled);
    }

    private sealed class Clock : TimeProvider
    {
        public long NowMs { get; set; }

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => NowMs;
    }
}
