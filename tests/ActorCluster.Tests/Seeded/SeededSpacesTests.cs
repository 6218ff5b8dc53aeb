using Xunit;

namespace ActorCluster.Tests.Seeded;

public sealed class SeededSpacesTests
{
    private const int LastLines = 40;

    [Fact]
    public void Spaces_keep_their_writes_through_crashes_moves_and_sleep()
    {
        var seeds = Tier.Pick(1, 12);
        Assert.InRange(Tier.Seeds(1, seeds).Sum(seed => Run(seed).Written), seeds, int.MaxValue);
    }

    [Fact, Long]
    public void The_same_seed_gives_the_same_run() => Assert.Equal(Run(7), Run(7));

    [Fact, Long]
    public void Disks_that_lie_are_found_out() =>
        Assert.Throws<SeededFailure>(() => Enumerable.Range(1, 10).Select(seed => Run(seed, disksLie: true)).ToList());

    private static (int Written, ulong Hash) Run(int seed, bool disksLie = false)
    {
        var trace = new SeededTrace(null);
        var written = 0;
        SeededThread.Run(seed, random =>
        {
            using var spaces = new SeededSpaces(random, trace, disksLie);
            try
            {
                spaces.Play();
            }
            catch (SeededFailure failure)
            {
                throw new SeededFailure($"{failure.Message}\n{trace.Last(LastLines)}", failure);
            }

            written = spaces.Written;
        });
        return (written, trace.Hash);
    }
}
