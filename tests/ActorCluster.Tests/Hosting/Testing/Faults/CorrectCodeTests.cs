using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Sagas;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Testing.Faults;

/// <summary>Idempotent code under faults. The orders have one attempt everywhere, and their clock never advances.</summary>
public sealed class CorrectCodeTests
{
    private const int Orders = 6;

    /// <summary>A seed under which group "g" handles each event of type "placed" three times.</summary>
    private const int ThreeRuns = 14;

    [Fact]
    public async Task A_seed_injects_the_same_faults_whatever_the_IDs_and_the_timing()
    {
        List<IReadOnlyList<string>> runs = [];
        for (var run = 0; run < 2; run++)
        {
            await FaultMode.RunSeedAsync(1, async faults =>
            {
                await ProcessOrdersAsync(faults);
                runs.Add(faults.Injected);
            });
        }

        Assert.NotEmpty(runs[0]);
        Assert.Equal(runs[0], runs[1]);
    }

    [Fact]
    [Long]
    public async Task Correct_code_passes_under_every_kind_of_fault()
    {
        List<string> injected = [];
        await FaultMode.RunAsync(async faults =>
        {
            await ProcessOrdersAsync(faults);
            injected.AddRange(faults.Injected);
        });

        string[] repeated = ["group g-*, event placed", "activity Pack", "saga order, step reserve", "saga order, compensation of reserve"];
        string[] outcomes = ["succeeded, and was repeated", "then failed, and was repeated", "sent it again", "OutcomeUnknownException"];
        foreach (var (work, outcome) in repeated.SelectMany(work => outcomes.Select(outcome => (work, outcome))))
        {
            Assert.True(injected.Any(fault => fault.StartsWith(work) && fault.EndsWith(outcome)), $"no seed had '{work}: {outcome}'");
        }
    }

    [Fact]
    [Long]
    public Task Each_run_of_a_handler_has_the_whole_timeout() => FaultMode.RunSeedAsync(ThreeRuns, async faults =>
    {
        TimeProvider time = null!;
        await using var host = await ActorClusterTestHost.StartAsync(services => ScriptedHandler.Add(
            services,
            (_, token) => Task.Delay(TimeSpan.FromMinutes(4), time, token),
            options => options.Group = new() { MaxAttempts = 1 }));
        time = host.Services.GetRequiredService<TimeProvider>();
        await host.Cluster.Topics.PublishAsync("t", NewEvent.Of("placed", "k", 1));
        await host.Clock.AdvanceAsync(TimeSpan.FromMinutes(13));

        var status = (await host.Cluster.Topics.ListGroupsAsync("t")).Single();
        Assert.Equal((0, 0), (status.Lag, status.DeadLetters));
        Assert.Equal(2, faults.Injected.Count);
    });

    [Fact]
    [Long]
    public Task Handlers_that_race_commit_once_each_and_meet_the_same_faults() => FaultMode.RunSeedAsync(ThreeRuns, async faults =>
    {
        IStreamsClient streams = null!;
        await using var host = await ActorClusterTestHost.StartAsync(services => ScriptedHandler.Add(
            services,
            async (received, _) => received.Commit.AppendUnchecked(await streams.Of<Tally>("tallies").LoadAsync("all"), new Counted()),
            options => options.Concurrency = Orders));
        streams = host.Cluster.Streams;
        await host.Cluster.Topics.PublishAsync("t", [.. Enumerable.Range(0, Orders).Select(i => NewEvent.Of("placed", $"{i}", i))]);
        await host.Clock.SettleAsync();

        Assert.Equal(Orders, (await streams.Of<Tally>("tallies").LoadAsync("all")).State!.Count);
        Assert.Equal(2, faults.Injected.Count);
    });

    private static async Task ProcessOrdersAsync(FaultMode faults)
    {
        IActorCluster cluster = null!;
        var saga = SagaDefinition.Named("order").WithMaxAttempts(1)
            .Step("reserve", (step, _) => RecordAsync(cluster, step), (step, _) => RecordAsync(cluster, step))
            .Step("pay", (_, _) => throw new SagaStepFailedException("declined"));
        var group = $"g-{Guid.NewGuid()}";
        await using var host = await ActorClusterTestHost.StartAsync(services => services
            .AddActorCluster(node => node.AddSaga(saga))
            .AddSingleton<ConcurrentDictionary<(string, int), bool>>()
            .AddScoped<UsedOnce>()
            .AddConsumer<Placing>("orders", group, options => options.Group = new() { MaxAttempts = 1 })
            .AddWorkflows(tasks => tasks
                .AddOrchestratorFunc("ship", context => context.CallActivityAsync<int>("Pack", new List<string> { "tea", "cup" }))
                .AddActivity<Pack>()));
        cluster = host.Cluster;

        string[] ids = [.. Enumerable.Range(0, Orders).Select(_ => $"{Guid.NewGuid():N}")];
        await Task.WhenAll(ids.Select(id => faults.RetryAsync(
            () => cluster.Topics.PublishAsync("orders", NewEvent.Of("placed", id, 1) with { MessageId = id }))));
        await host.Clock.SettleAsync();

        var workflows = host.Services.GetRequiredService<DurableTaskClient>();
        foreach (var id in ids)
        {
            Assert.Equal(SagaStatus.Compensated, (await cluster.Sagas.GetAsync(id))?.Status);
            Assert.Equal("2", (await workflows.GetInstanceAsync(id, getInputsAndOutputs: true))?.SerializedOutput);
        }

        var status = (await cluster.Topics.ListGroupsAsync("orders")).Single();
        Assert.Equal((0, 0), (status.Lag, status.DeadLetters));
        Assert.Equal(4 * Orders, await cluster.Keys.CountAsync("done/"));
        Assert.Equal(4 * Orders, await cluster.Topics.ReadAsync("done").CountAsync());
    }

    private static async Task<string> RecordAsync(IActorCluster cluster, SagaStepContext step)
    {
        await RecordAsync(cluster, step.IdempotencyKey);
        return "{}";
    }

    /// <summary>The client repeats the first write by itself, but not the second.</summary>
    private static async Task RecordAsync(IActorCluster cluster, string id)
    {
        await cluster.Topics.PublishAsync("done", NewEvent.Of("done", id, 1) with { MessageId = id });
        await cluster.Keys.PutAsync($"done/{id}", "yes");
    }

    private sealed record Counted;

    private sealed class Tally
    {
        public int Count { get; private set; }

        public void Apply(Counted counted) => Count++;
    }

    private sealed class UsedOnce
    {
        private int _uses;

        public void Use() => Assert.Equal(1, ++_uses);
    }

    private sealed class Placing(IActorCluster cluster, UsedOnce scoped, ConcurrentDictionary<(string, int), bool> deliveries)
        : ITopicHandler<int>
    {
        public async Task HandleAsync(TopicEvent<int> placed, CancellationToken cancellationToken)
        {
            if (!deliveries.TryAdd((placed.Key, placed.Delivery), true))
            {
                throw new UnprocessableEventException("two deliveries have one number");
            }

            scoped.Use();
            await RecordAsync(cluster, $"placed/{placed.Key}");
            var start = new AtomicCommit()
                .Publish("started", NewEvent.Of("started", placed.Key, 1) with { MessageId = placed.Key })
                .StartSaga("order", id: placed.Key)
                .StartWorkflow("ship", id: placed.Key);
            await cluster.CommitAsync(start, cancellationToken);
        }
    }

    private sealed class Pack(IActorCluster cluster, UsedOnce scoped) : TaskActivity<List<string>, int>
    {
        public override async Task<int> RunAsync(TaskActivityContext context, List<string> items)
        {
            var count = items.Count;
            items.Clear();
            scoped.Use();
            await RecordAsync(cluster, $"packed/{context.InstanceId}");
            return count;
        }
    }
}
