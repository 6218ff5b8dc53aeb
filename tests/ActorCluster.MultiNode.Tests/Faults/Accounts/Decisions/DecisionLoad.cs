using System.Collections.Concurrent;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.MultiNode.Tests.Faults.Accounts.Decisions;

/// <summary>Sends generated decisions to two instances on one node, a round at a time, and records how each has ended.</summary>
internal sealed class DecisionLoad : IAsyncDisposable
{
    private const int DecisionsPerRound = 12;

    private readonly ActorClusterTestHost _node;
    private readonly PlannedDecisions _application;
    private readonly List<IHost> _instances = [];
    private readonly ConcurrentQueue<DecisionCall> _calls = [];
    private long _tick;

    /// <param name="node">Needs a client of workflows.</param>
    public DecisionLoad(ActorClusterTestHost node)
    {
        _node = node;
        _application = new(OvertakeAsync);
    }

    public IReadOnlyCollection<DecisionCall> Calls => _calls;

    private DurableTaskClient Workflows => _node.Services.GetRequiredService<DurableTaskClient>();

    public async Task RunAsync(int seed, int rounds)
    {
        var random = new Random(seed);
        var openings = DecisionPlan.Accounts.Select(account => new PlanStep(account, 50));
        await RequestAsync(_node.Cluster, new("opening", DecisionSite.Request, [.. openings]));
        await StartInstanceAsync(random.Next());
        await StartInstanceAsync(random.Next());
        for (var round = 0; round < rounds; round++)
        {
            var plans = Enumerable.Range(0, DecisionsPerRound)
                .Select(number => DecisionPlan.Generate($"{round}.{number}", random)).ToList();
            var began = Tick();
            await Task.WhenAll(plans.Select((plan, number) => Task.Run(() => SendAsync(plan, _instances[number % 2]))));
            await CollectAsync(plans.FindAll(plan => plan.Site is DecisionSite.Handler or DecisionSite.Workflow), began);
        }
    }

    /// <summary>
    /// Two clients outlive restores. In each round, the restore loses a deposit of one client, and the other makes a different deposit at
    /// the same version and offset. The first client's cache then differs from the stream only by its log.
    /// </summary>
    public async Task RunWithRestoresAsync(int seed, int rounds)
    {
        var random = new Random(seed);
        using var first = NewRestoredClient(random.Next());
        using var second = NewRestoredClient(random.Next());
        for (var round = 0; round < rounds; round++)
        {
            var account = DecisionPlan.Accounts[random.Next(DecisionPlan.Accounts.Length)];
            var kept = _calls.ToList();
            using var backup = new MemoryStream();
            await _node.Cluster.Backups.SaveAsync(backup);
            await RequestAsync(first, new($"{round}.lost", DecisionSite.Store, [new(account, 100)]));
            await _node.RestoreAsync(backup.ToArray());
            _calls.Clear();
            kept.ForEach(_calls.Enqueue);

            await RequestAsync(second, new($"{round}.other", DecisionSite.Store, [new(account, 30)]));
            DecisionSite[] sites = [DecisionSite.Store, DecisionSite.Request, DecisionSite.Workflow];
            var site = sites[round % sites.Length];
            await DecideAsync(first, new($"{round}.cached", site, [new(account, 1)]));

            // Only the first client's cache lacks the money for its withdrawal.
            await RequestAsync(first, new($"{round}.kept", DecisionSite.Store, [new(account, 1)]));
            await RequestAsync(second, new($"{round}.unseen", DecisionSite.Store, [new(account, 10_000)]));
            await DecideAsync(first, new($"{round}.covered", site, [new(account, -10_000)]));
            var plans = Enumerable.Range(0, DecisionsPerRound).Select(number => DecisionPlan.Generate($"{round}.{number}", random));
            foreach (var plan in plans.Where(plan => plan.Site is DecisionSite.Store or DecisionSite.Request))
            {
                await RequestAsync(random.Next(2) == 0 ? first : second, plan);
            }
        }
    }

    public async Task<List<string>> JudgeAsync()
    {
        var postings = await _node.Cluster.Topics.ReadAsync(Account.Topic).Select(PostingOf).ToListAsync();
        return new DecisionHistory(_calls, postings).FindViolations();

        static Posting PostingOf(Event stored) => new(stored.Key, "", stored.DataAs<Sent>()!.Command, stored.DataAs<Sent>()!.Change);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_instances.Select(instance => instance.StopAsync()));
        _instances.ForEach(instance => instance.Dispose());
    }

    private long Tick() => Interlocked.Increment(ref _tick);

    private async Task StartInstanceAsync(int seed)
    {
        var own = ((ActorClusterClient)_node.Cluster).Calls;
        var transport = new FlakyTransport(_node.Services.GetRequiredService<ClusterNode>().CreateTransport(), seed);
        var calls = new ClusterCalls(transport, own.RetryFor) { Skipping = own.Skipping, Faults = own.Faults };
        UnreadStates.Of(calls).ReadsAfterMiss = 0;
        await StartInstanceAsync(new ActorClusterClient(calls));
    }

    private async Task StartInstanceAsync(ActorClusterClient client)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddClusterApi(_ => client);
        builder.Services.AddSingleton(_node.Services.GetRequiredService<TimeProvider>());
        if (_node.Services.GetService<FaultInjector>() is { } faults)
        {
            builder.Services.AddSingleton(faults);
        }

        _application.AddTo(builder.Services);
        _instances.Add(builder.Build());
        await Task.Run(() => _instances[^1].StartAsync());
    }

    /// <summary>A workflow's worker uses the client's cache, and stops before the next restore.</summary>
    private async Task DecideAsync(ActorClusterClient client, DecisionPlan plan)
    {
        if (plan.Site != DecisionSite.Workflow)
        {
            await RequestAsync(client, plan);
            return;
        }

        await StartInstanceAsync(client);
        var began = Tick();
        await SendAsync(plan, _instances[^1]);
        await CollectAsync([plan], began);
        await _instances[^1].StopAsync();
    }

    private ActorClusterClient NewRestoredClient(int seed)
    {
        var calls = new ClusterCalls(new FlakyTransport(new CurrentNode(_node), seed), ((ActorClusterClient)_node.Cluster).Calls.RetryFor);
        calls.State.Get<Refusals>().Declared = [new(typeof(PlannedDecisions.ShortfallException), Status: null)];
        UnreadStates.Of(calls).ReadsAfterMiss = 0;
        return new(calls);
    }

    private Task SendAsync(DecisionPlan plan, IHost instance) => plan.Site switch
    {
        DecisionSite.Handler => _node.Cluster.Topics.PublishAsync(PlannedDecisions.Topic, plan.Id, plan),
        DecisionSite.Workflow =>
            Workflows.ScheduleNewOrchestrationInstanceAsync(PlannedDecisions.Workflow, plan, new StartOrchestrationOptions(plan.Id)),
        _ => RequestAsync(instance.Services.GetRequiredService<IActorCluster>(), plan),
    };

    private async Task RequestAsync(IActorCluster cluster, DecisionPlan plan)
    {
        var began = Tick();
        try
        {
            Record(plan, began, await (plan.Site == DecisionSite.Store
                ? PlannedDecisions.UpdateAsync(cluster.Streams.Of<Account>(), plan)
                : cluster.CommitAsync(commit => _application.FillAsync(commit, plan))));
        }
        catch (OutcomeUnknownException)
        {
            _calls.Enqueue(new(plan, DecisionEnd.Unknown, [], began, Tick()));
        }
        catch (Exception failure) when (failure is PlannedDecisions.ShortfallException
            or ActorClusterException { Code: ErrorCodes.PermissionDenied }
            or InvalidOperationException { InnerException: PlannedDecisions.ShortfallException })
        {
            Record(plan, began, failure is PlannedDecisions.ShortfallException ? failure.Message : "failed");
        }
    }

    /// <summary>The other caller has nothing of the decision's flow, such as its handler's faults.</summary>
    private Task OvertakeAsync(DecisionPlan plan)
    {
        var deposits = new DecisionPlan($"{plan.Id}+", DecisionSite.Request, [.. plan.Steps.Select(step => new PlanStep(step.Account, 7))]);
        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(() => RequestAsync(_node.Cluster, deposits));
        }
    }

    /// <summary>After a failed load, a handler or a turn comes again only when time has passed.</summary>
    private Task CollectAsync(List<DecisionPlan> open, long began) => Eventually.HoldsAsync("the round has ended", async () =>
    {
        await _node.Clock.AdvanceAsync(TimeSpan.FromSeconds(6));
        foreach (var plan in open.ToList())
        {
            if (await FindOutcomeAsync(plan) is { } outcome)
            {
                Record(plan, began, outcome);
                open.Remove(plan);
            }
        }

        return open.Count == 0;
    });

    private async Task<string?> FindOutcomeAsync(DecisionPlan plan)
    {
        if (plan.Site == DecisionSite.Workflow)
        {
            var instance = await Workflows.GetInstanceAsync(plan.Id, getInputsAndOutputs: true);
            return instance!.IsCompleted ? instance.ReadOutputAs<string>() ?? throw new InvalidOperationException($"{instance}") : null;
        }

        var deadLetters = $"{PlannedDecisions.Topic}.{PlannedDecisions.Group}.dead";
        var dead = await _node.Cluster.Topics.GetAsync(deadLetters) is null
            ? null
            : await _node.Cluster.Topics.ReadAsync(deadLetters).FirstOrDefaultAsync(letter => letter.Key == plan.Id);
        return dead?.Headers["dead-letter-reason"]
            ?? (await _node.Cluster.Keys.GetAsync(PlannedDecisions.KeyOfResult(plan)))?.Value.ToString();
    }

    private void Record(DecisionPlan plan, long began, string outcome)
    {
        var parts = outcome.Split(PlannedDecisions.Refusal);
        var end = parts.Length > 1 ? DecisionEnd.Refused : outcome.StartsWith('{') ? DecisionEnd.Done : DecisionEnd.Failed;
        var seen = end == DecisionEnd.Failed ? [] : JsonSerializer.Deserialize<Dictionary<string, AccountState>>(parts[^1])!;
        _calls.Enqueue(new(plan, end, seen, began, Tick()));
    }
}
