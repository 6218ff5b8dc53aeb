using Xunit;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace ActorCluster.Tests.Archive;

/// <summary>
/// Up to three instances start, write, stop, crash and restart at any step, also in the middle of a request. Their clocks differ by years,
/// and the store loses requests and responses. Invariants:
/// <list type="number">
/// <item>An instance has every write that its predecessor has acknowledged, unless that was silent for the whole timeout.</item>
/// <item>Apart from such silent ones, at most one instance takes writes.</item>
/// <item>Once the faults end, a predecessor whose successors have died resumes, and a new successor gets all its writes.</item>
/// </list>
/// </summary>
public sealed class HandoverSimulationTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_successor_has_every_acknowledged_write_and_is_the_only_writer()
    {
        HashSet<string> transitions = [];
        foreach (var seed in Tier.Seeds(0, Tier.Pick(150, 5000)))
        {
            var run = new SimulatedService(seed, HandoverBug.None);
            var failure = await Record.ExceptionAsync(run.CheckAsync);
            Assert.True(failure is null, $"seed {seed}: {failure}");
            transitions.UnionWith(run.Transitions);
        }

        output.WriteLine(string.Join('\n', transitions.Order()));
        Assert.Superset(
            new HashSet<string>
            {
                "Restoring Taken", "Stopped Taken", "Requested Taken", "Uploading Taken", "Taken Taken",
                "Released Serving", "Restoring Serving", "Uploading Serving", "Stopped Serving", "Requested Serving",
            },
            transitions);
    }

    [Theory]
    [InlineData(HandoverBug.RestartForgetsRelease)]
    [InlineData(HandoverBug.UploadTakesWrites)]
    [InlineData(HandoverBug.UnconditionalWrites)]
    [InlineData(HandoverBug.FastClock)]
    public async Task A_planted_bug_is_found(HandoverBug bug)
    {
        Exception? failure = null;
        for (var seed = 0; seed < 3000 && failure is null; seed++)
        {
            failure = await Record.ExceptionAsync(new SimulatedService(seed, bug).CheckAsync);
        }

        Assert.Matches("lacks an acknowledged write|both take writes", Assert.IsAssignableFrom<XunitException>(failure).Message);
    }
}

public enum HandoverBug
{
    None,
    RestartForgetsRelease,
    UploadTakesWrites,
    UnconditionalWrites,
    FastClock,
}
