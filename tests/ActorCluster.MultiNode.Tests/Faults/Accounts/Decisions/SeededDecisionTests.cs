using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.MultiNode.Tests.Faults.Accounts.Decisions;

/// <summary>
/// A seed picks decisions on the accounts, their conflicts, outdated caches, failing loads, lost responses and repeats. It does not decide
/// how the threads interleave.
/// </summary>
public sealed class SeededDecisionTests(ITestOutputHelper output)
{
    private const int Rounds = 10;

    [Fact]
    public async Task One_order_of_instants_explains_every_result_and_refusal()
    {
        foreach (var seed in Tier.Seeds(1, Tier.Pick(1, 15)))
        {
            await FaultMode.RunSeedAsync(seed, async _ =>
            {
                await using var node = await ActorClusterTestHost.StartAsync(services => services.AddWorkflowClient());
                await using var load = new DecisionLoad(node);

                await load.RunAsync(seed, Rounds);

                var violations = await load.JudgeAsync();
                var ends = load.Calls.CountBy(call => $"{call.Plan.Site} {call.End}").OrderBy(count => count.Key, StringComparer.Ordinal);
                output.WriteLine($"seed {seed}: {string.Join(", ", ends)}");
                Assert.True(violations.Count == 0, string.Join(Environment.NewLine, violations));
                Assert.Contains(load.Calls, call => call is { End: DecisionEnd.Refused, Seen.Count: > 1 });
            });
        }
    }

    [Fact]
    public async Task No_outcome_comes_from_a_state_that_a_restore_has_lost()
    {
        foreach (var seed in Tier.Seeds(1, Tier.Pick(1, 10)))
        {
            await using var node = await ActorClusterTestHost.StartAsync(services =>
                services.AddActorClusterService("decisions").AddWorkflowClient());
            await using var load = new DecisionLoad(node);

            await load.RunWithRestoresAsync(seed, rounds: 4);

            var violations = await load.JudgeAsync();
            Assert.True(violations.Count == 0, $"seed {seed}: {string.Join(Environment.NewLine, violations)}");
        }
    }
}
