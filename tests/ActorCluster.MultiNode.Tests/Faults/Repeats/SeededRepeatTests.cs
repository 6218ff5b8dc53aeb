using ActorCluster.Client;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Faults.Accounts.Decisions;
using ActorCluster.Testing;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static ActorCluster.MultiNode.Tests.Faults.Repeats.RepeatApplication;

namespace ActorCluster.MultiNode.Tests.Faults.Repeats;

/// <summary>
/// A seed picks the calls, their conflicts, dead letters, lost responses and dropped runs. Each call is sent by two clients at once, again
/// after its round, and again after six days, a busy stream and a deployment. The streams must equal those of the plan's model.
/// </summary>
public sealed class SeededRepeatTests
{
    private const int Rounds = 3;
    private const int OtherRequests = 1100;

    [Fact]
    public async Task Each_call_takes_effect_once_and_each_key_keeps_its_order()
    {
        foreach (var seed in Tier.Seeds(1, Tier.Pick(2, 12)))
        {
            await FaultMode.RunSeedAsync(seed, _ => RunAsync(new Random(seed)));
        }
    }

    private static async Task RunAsync(Random random)
    {
        var plan = RepeatPlan.Generate(random, Rounds);
        var application = new RepeatApplication();
        await using var host = await ActorClusterTestHost.StartAsync(services => application.AddTo(services));
        host.Clock.AllowsFailures = true;
        using var first = NewCaller(host, random.Next());
        using var second = NewCaller(host, random.Next());
        foreach (var round in plan.Rounds)
        {
            await Task.WhenAll(round.GroupBy(call => call.Customer).Select(async calls =>
            {
                foreach (var call in calls)
                {
                    await Task.WhenAll(SendAsync(host, first, call), SendAsync(host, second, call));
                }
            }));
            await RepeatAsync(host, first, round);
            await RepairAsync(host, application, round.Where(_ => random.Next(2) == 0));
        }

        await RepairAsync(host, application, plan.Calls);
        var ledgers = host.Cluster.Streams.Of<Ledger>();
        await Task.WhenAll(
            from customer in RepeatPlan.Customers
            from number in Enumerable.Range(0, OtherRequests)
            select ledgers.UpdateAsync(customer, $"other {number}", Touch));
        await host.Clock.AdvanceAsync(TimeSpan.FromDays(6));
        await RepeatAsync(host, second, plan.Calls);
        await DeployRenamedGroupAsync(host, application);
        await host.Clock.SettleAsync();

        foreach (var (key, expected) in plan.ExpectedStreams())
        {
            var ids = (await ledgers.LoadAsync(key)).State?.Ids ?? [];
            Assert.Equal($"{key}: {expected}", $"{key}: {(key is Total or Charges ? RepeatPlan.Sorted(ids) : string.Join(' ', ids))}");
        }
    }

    /// <summary>Another instance of the service, which loses some responses and is denied some loads.</summary>
    private static ActorClusterClient NewCaller(ActorClusterTestHost host, int seed)
    {
        var transport = new FlakyTransport(host.Services.GetRequiredService<ClusterNode>().CreateTransport(), seed);
        var calls = new ClusterCalls(transport, ((ActorClusterClient)host.Cluster).Calls.RetryFor);
        RequestIds.Of(calls).Service = Service;
        return new(calls);
    }

    /// <summary>Sends a call until it succeeds, as a caller with a request ID may.</summary>
    private static async Task<bool?> SendAsync(ActorClusterTestHost host, IActorCluster caller, RepeatCall call)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await RepeatApplication.SendAsync(call, caller, host.Services.GetRequiredService<DurableTaskClient>());
            }
            catch (ActorClusterException failure) when (failure.Code is ErrorCodes.OutcomeUnknown or ErrorCodes.PermissionDenied)
            {
                Assert.True(attempt < 20, $"{call} keeps failing: {failure.Message}");
            }
        }
    }

    /// <summary>Repeats calls once their handlers and workflows have ended.</summary>
    private static async Task RepeatAsync(ActorClusterTestHost host, IActorCluster caller, IEnumerable<RepeatCall> calls)
    {
        await host.Clock.SettleAsync();
        foreach (var call in calls)
        {
            Assert.True(await SendAsync(host, caller, call) is not false, $"{call} is not reported as a repeat");
        }
    }

    private static async Task RepairAsync(ActorClusterTestHost host, RepeatApplication application, IEnumerable<RepeatCall> calls)
    {
        foreach (var call in calls)
        {
            application.Repaired[call.Id] = true;
        }

        await host.Cluster.Topics.RedriveAsync(Topic, Group);
        await host.Clock.SettleAsync();
    }

    /// <summary>If such a build starts, its handler gets its time to enter all calls again.</summary>
    private static async Task DeployRenamedGroupAsync(ActorClusterTestHost host, RepeatApplication application)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddClusterApi(_ => host.Services.GetRequiredService<ClusterNode>().CreateClient());
        application.AddTo(builder.Services, "renamed");
        using var next = builder.Build();
        if (await Record.ExceptionAsync(() => next.StartAsync()) is { } refusal)
        {
            Assert.Contains("TopicStart.Now", refusal.Message);
            return;
        }

        await Eventually.HoldsAsync("the renamed group is idle", async () =>
            await host.Cluster.Topics.GetGroupAsync(Topic, "renamed") is { Lag: 0 });
        await next.StopAsync();
    }
}
