using Xunit;

namespace ActorCluster.Tests;

public sealed class MemoryBudgetTests
{
    private readonly Clock _clock = new();
    private readonly MemoryBudget _budget;
    private int _aborts;

    public MemoryBudgetTests() => _budget = new MemoryBudget(100, _clock);

    [Fact]
    public void Claims_share_the_room_and_a_single_one_may_be_larger()
    {
        var (first, second) = (_budget.TryTake(60, Abort)!, _budget.TryTake(40, Abort)!);
        Assert.Null(_budget.TryTake(1, Abort));

        first.Dispose();
        first.Dispose();
        Assert.Null(_budget.TryTake(61, Abort));
        second.Dispose();
        Assert.NotNull(_budget.TryTake(500, Abort));
    }

    [Fact]
    public async Task A_waiting_transfer_is_not_overtaken_unless_it_gives_up()
    {
        using var givingUp = new CancellationTokenSource();
        var held = _budget.Take(60);
        var (first, second) = (_budget.TakeAsync(70, Abort, givingUp.Token), _budget.TakeAsync(50, Abort, default));
        Assert.Null(_budget.TryTake(1, Abort));

        await givingUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        held.Dispose();

        Assert.Equal(50, (await second.WaitAsync(LocalCluster.Patience)).Bytes);
    }

    [Fact]
    public void Only_a_transfer_that_has_long_waited_for_its_peer_is_aborted_and_only_once()
    {
        _budget.TryTake(10, Abort);
        _budget.TryTake(10, Abort)!.Abort = null;
        _clock.Now += MemoryBudget.Patience * 2;
        _budget.TryTake(10, Abort);

        _budget.AbortStalled();
        _budget.AbortStalled();

        Assert.Equal(1, _aborts);
    }

    private void Abort() => _aborts++;

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
