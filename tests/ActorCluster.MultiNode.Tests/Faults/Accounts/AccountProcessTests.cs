using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.MultiNode.Tests.Faults.Accounts;

/// <summary>The accounts of <c>chaos</c>. The seed picks the requests, and the order, victims and lengths of the faults.</summary>
[Collection(nameof(RunsAlone))]
public sealed class AccountProcessTests(ITestOutputHelper output)
{
    [TheoryNeeding("unix"), Long]
    [InlineData(1)]
    public async Task Commands_happen_once_and_whole_while_instances_are_killed_and_frozen(int seed)
    {
        await using var cluster = await FaultCluster.StartAsync();
        await using var deployment = new AccountDeployment(cluster);
        await deployment.StartAsync();
        var target = new Target(cluster, Workload.Start(cluster, 1), new(seed));
        Fault[] faults = [.. deployment.Faults, ProcessFaults.All.Single(fault => fault.Name == "kill -9 of the leader")];
        target.Random.Shuffle(faults);
        using var load = deployment.StartLoad(seed);

        foreach (var fault in faults)
        {
            await load.WhenAnsweredAsync(40);
            output.WriteLine($"{fault.Name}, after {load}");
            await fault.StrikeAsync(target);
            await cluster.WhenServingAsync();
        }

        var broken = await Verdicts.FirstBrokenAsync(load.StopAndJudgeAsync(), target.Load.StopAndJudgeAsync());
        Assert.True(broken is null, $"{broken}\n{deployment.Log}");
    }
}
