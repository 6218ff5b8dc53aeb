using Xunit;

namespace ActorCluster.Tests.Runtime;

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
        var held = _budget.TryTake(60, null)!;
        var (first, second) = (_budget.TakeAsync(70, Abort, givingUp.Token), _budget.TakeAsync(50, Abort, default));
        Assert.Null(_budget.TryTake(1, Abort));

        await givingUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        held.Dispose();

        Assert.Equal(50, (await second.WaitAsync(LocalCluster.Patience)).Bytes);
    }

    [Fact]
    public void Only_as_many_transfers_as_needed_are_aborted_and_only_those_whose_peer_stands_still()
    {
        var claims = Enumerable.Range(0, 4).Select(_ => _budget.TryTake(25, Abort)!).ToList();
        claims[0].Abort = null;
        _clock.Now += MemoryBudget.Patience * 2;
        claims[1].Moved();

        _budget.AbortStalledFor(10);
        _budget.AbortStalledFor(10);
        Assert.Equal(1, _aborts);

        _budget.AbortStalledFor(100);
        Assert.Equal([false, false, true, true], claims.Select(claim => claim.IsAborted));
    }

    [Fact]
    public void A_claim_grows_while_there_is_room_or_it_is_the_only_one()
    {
        var (growing, other) = (_budget.TryTake(10, null)!, _budget.TryTake(10, null)!);
        Assert.Equal((true, false), (growing.TryGrow(90), growing.TryGrow(91)));

        other.Dispose();
        Assert.True(growing.TryGrow(500));
        growing.Dispose();
        Assert.Equal((true, false), (_budget.HasRoomFor(500), _budget.IsExhausted));
    }

    private void Abort() => _aborts++;

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
