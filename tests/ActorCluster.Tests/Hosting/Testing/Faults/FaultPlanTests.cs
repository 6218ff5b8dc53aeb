using ActorCluster.Client.Values;
using ActorCluster.Hosting.Testing.Faults;
using Xunit;

namespace ActorCluster.Tests.Testing.Faults;

public sealed class FaultPlanTests
{
    private static readonly RepeatableWork Charge = new("activity Charge", Attempt: 1);

    private static IEnumerable<FaultPlan> Plans => Enumerable.Range(1, 20).Select(seed => new FaultPlan(seed));

    [Theory]
    [InlineData("D")]
    [InlineData("N")]
    public void A_GUID_in_a_name_changes_no_choice(string format) =>
        Assert.Equal(Choices($"group g-{Guid.NewGuid().ToString(format)}"), Choices($"group g-{Guid.NewGuid().ToString(format)}"));

    [Fact]
    public void Numbered_steps_get_choices_of_their_own() => Assert.NotEqual(Choices("step 1"), Choices("step 2"));

    /// <summary>Users keep seeds in regression tests.</summary>
    [Fact]
    public void A_seed_keeps_its_meaning() => Assert.Equal("-RRRRR-RR---RR--R-RR", Choices(Charge.Name));

    [Fact]
    public void Twenty_seeds_lose_and_spare_each_write()
    {
        for (var write = 1; write <= 5; write++)
        {
            Assert.Equal([false, true], Plans.Select(plan => plan.Loses(Charge, run: 1, write)).Distinct().Order());
        }
    }

    [Fact]
    public void Retries_and_the_last_run_get_through()
    {
        foreach (var (plan, write) in Plans.SelectMany(plan => Enumerable.Range(1, 20).Select(write => (plan, write))))
        {
            Assert.False(plan.Loses(Charge, run: 1, write) && plan.Loses(Charge, run: 1, write + 1));
            Assert.False(plan.Loses(Charge with { Attempt = 2 }, run: 1, write));
            Assert.False(plan.Loses(Charge, FaultPlan.MaxRuns, write) || plan.Repeats(Charge, FaultPlan.MaxRuns));
        }
    }

    private static string Choices(string name) => string.Concat(Plans.Select(plan => plan.Repeats(new(name, 1), run: 1) ? 'R' : '-'));
}
