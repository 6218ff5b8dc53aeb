using ActorCluster.Core.Tests.Simulation;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.Core.Tests.Paxos;

public sealed class RegisterSimulationTests(ITestOutputHelper output)
{
    /// <summary>So many seeds find any planted bug.</summary>
    private const ulong MostSeeds = 300;

    public static TheoryData<string> Bugs => [.. PlantedRegisterBugs.Names];

    [Fact]
    public void Registers_are_linearizable_under_every_seed()
    {
        var met = new Coverage();
        var seeds = Tier.Pick(15U, 300U);
        foreach (ulong seed in Tier.Seeds(1, (int)seeds))
        {
            var result = Simulator.Run(new SimulationSettings(seed, Steps: 12_000, Protocol: "registers"));
            Assert.True(result.Failure is null, $"seed {seed}: {result.Failure}");
            met.Add(result.Coverage);
        }

        output.WriteLine(met.ToString());
        Assert.True(met[Met.RegisterWritten] > 16 * seeds && met[Met.RegisterRead] > 16 * seeds);
    }

    [Fact]
    public void A_contended_register_is_linearizable_while_its_acceptors_restart()
    {
        foreach (ulong seed in Tier.Seeds(1, Tier.Pick(10, 100)))
        {
            var result = Simulator.Run(new SimulationSettings(seed, Steps: 12_000, Protocol: "contended-register"));
            Assert.True(result.Failure is null, $"seed {seed}: {result.Failure}");
        }
    }

    [Theory, Long]
    [MemberData(nameof(Bugs))]
    public void A_planted_bug_is_found(string bug)
    {
        for (ulong seed = 1; seed <= MostSeeds; seed++)
        {
            var result = Simulator.Run(new SimulationSettings(seed, 12_000, Bug: bug));
            if (result.Failure is null) continue;
            output.WriteLine($"found by seed {seed}: {result.Failure}");
            return;
        }

        Assert.Fail($"no seed up to {MostSeeds} finds {bug}");
    }
}
