using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary><c>CallOrFallBackAsync</c> makes its own retries.</summary>
public sealed class FallbackTests : Deployments
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData("none", 1)]
    [InlineData("policy", 3)]
    [InlineData("policy with a timeout", 2)]
    [InlineData("handler", 4)]
    public async Task A_call_makes_as_many_attempts_as_its_options_allow(string retry, int attempts)
    {
        var options = retry switch
        {
            "policy" => TaskOptions.FromRetryPolicy(new(3, Pause)),
            "policy with a timeout" => TaskOptions.FromRetryPolicy(new(9, 30 * Pause, retryTimeout: 30 * Pause)),
            "handler" => TaskOptions.FromRetryHandler(context => context.LastAttemptNumber < 4),
            _ => null,
        };
        await DeployPaymentAsync(options, maxFailures: 100, failures: int.MaxValue);
        await StartAsync();

        await Clock.AdvanceAsync(TimeSpan.FromMinutes(3));

        Assert.Equal((OrchestrationRuntimeStatus.Failed, attempts), ((await EndAsync()).RuntimeStatus, Done.Count));
    }

    /// <summary>The first attempt may have charged the card, so an invoice in its place could take the money twice.</summary>
    [Fact]
    public async Task A_retry_waits_for_the_open_circuit_while_a_new_call_falls_back()
    {
        var policy = TaskOptions.FromRetryPolicy(new(3, Pause));
        await DeployPaymentAsync(policy, maxFailures: 1, failures: 1);
        await StartAsync("retried");
        await Eventually.HoldsAsync("the circuit is open", () => Node.Replica.Status().Warnings.Any(text => text.Contains("Charge")));
        await Clock.AdvanceAsync(2 * Pause);
        Assert.Equal(OrchestrationRuntimeStatus.Running, (await Client.GetInstanceAsync("retried"))!.RuntimeStatus);

        Assert.Equal("invoice", (await EndAsync(await StartAsync("new"))).ReadOutputAs<string>());
        await DeployPaymentAsync(policy, maxFailures: 1, failures: 1); // Another worker has its own circuit.
        Assert.Equal("card", (await EndAsync("retried")).ReadOutputAs<string>());
    }

    private async Task DeployPaymentAsync(TaskOptions? options, int maxFailures, int failures)
    {
        var reset = TimeSpan.FromMinutes(10);
        await DeployAsync(
            tasks => tasks
                .AddActivity(new Charge(id =>
                {
                    Done.Enqueue(id);
                    return Done.Count > failures;
                }))
                .AddOrchestratorFunc("flow", context =>
                    context.Activity<Charge>().CallOrFallBackAsync(1, () => Task.FromResult("invoice"), options)),
            worker => worker.GuardActivity<Charge>(
                new() { Timeout = TimeSpan.FromMinutes(1), MaxFailures = maxFailures, ResetAfter = reset, MaxResetAfter = reset }));
    }

    private sealed class Charge(Predicate<string> succeeds) : TaskActivity<int, string>
    {
        public override Task<string> RunAsync(TaskActivityContext context, int amount) =>
            succeeds(context.InstanceId) ? Task.FromResult("card") : throw new IOException("the bank is down");
    }
}
