using ActorCluster.Client.Commits.Batching;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Commands;

public sealed class AppendPaceTests
{
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(3);

    private readonly AppendPace _pace = new();

    [Fact]
    public void A_lone_caller_never_pauses() =>
        Assert.All(Enumerable.Range(0, 100), _ => Assert.Equal(TimeSpan.Zero, _pace.AfterAppend(Round, isBusy: false)));

    [Fact]
    public void A_busy_winner_leaves_time_for_a_rival_that_is_slower()
    {
        var pauses = Enumerable.Range(0, 2 * AppendPace.WinsBeforePause).Select(_ => _pace.AfterAppend(Round, isBusy: true)).ToList();

        Assert.Equal([2 * Round, 2 * Round], pauses.Where(pause => pause > TimeSpan.Zero));
    }
}
