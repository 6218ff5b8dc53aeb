using ActorCluster.Client.Consumers;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Legacy.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Transport;
using ActorCluster.Workflows.Values;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>
/// Gives the same turns of generated programs to the SDK's own worker and to ours. Only the tags of scopes and stack traces may differ.
/// No instance is canceled, because ours then refuses steps that the SDK's takes. Live executions are compared with replays alike.
/// </summary>
public sealed class SameAsSdkTests
{
    private const int MaxTurns = 40;

    private static readonly string[] ScopeTags = ["actorcluster.scope", "actorcluster.undoes", "actorcluster.too-late"];
    private static readonly ClusterDataConverter Values = new(ValueSerializer.Default);

    [Fact]
    public async Task Both_workers_answer_each_turn_alike()
    {
        var (plain, ours) = (new ScriptedNode(), new ScriptedNode());
        using var plainHost = await StartAsync(services => services.AddDurableTaskWorker().AddTasks(Register)
            .UseGrpc(options => options.CallInvoker = plain).Configure(options => options.DataConverter = Values));
        using var ourHost = await StartOursAsync(ours, Register);
        HashSet<string> seenTags = [];

        foreach (var seed in Tier.Seeds(1, Tier.Pick(200, 5000)))
        {
            var history = new ScriptedHistory(seed);
            for (var turn = 0; turn < MaxTurns && history.NextTurn() is { } request; turn++)
            {
                var (expected, actual) = (await plain.RunAsync(request), await ours.RunAsync(request));
                seenTags.UnionWith(Strip(actual));
                Assert.Empty(Strip(expected));
                Assert.True(expected.Equals(actual), $"seed {seed}, turn {turn}\nthe SDK's: {expected}\nours:      {actual}");
                history.Record(request, expected);
            }
        }

        Assert.Equal(ScopeTags.Order(), seenTags.Order());
        await Task.WhenAll(plainHost.StopAsync(), ourHost.StopAsync());
    }

    [Fact]
    public async Task Two_workers_with_live_executions_answer_as_one_that_replays_under_evictions_and_lost_turns()
    {
        var replaying = new ScriptedNode();
        ScriptedNode[] live = [new(), new()];
        var (runs, turns) = (0, 0);
        void Counting(DurableTaskRegistry tasks) => tasks.AddOrchestratorFunc<int, string>("flow", (context, seed) =>
        {
            Interlocked.Increment(ref runs);
            return GeneratedProgram.RunAsync(context, seed);
        });
        using var replayingHost = await StartOursAsync(replaying, Register);
        using var firstHost = await StartOursAsync(live[0], Counting);
        using var secondHost = await StartOursAsync(live[1], Counting);
        foreach (var seed in Tier.Seeds(1, Tier.Pick(200, 5000)))
        {
            var (history, faults) = (new ScriptedHistory(seed) { Defaults = EarlierDefaults.Current.Stored }, new Random(seed));
            var worker = live[0];
            Array.ForEach(live, each => each.Evict());
            for (var turn = 0; turn < MaxTurns && history.NextTurn() is { } request; turn++, turns++)
            {
                worker = await DisturbAsync(worker, request, faults);
                var (expected, actual) = (await replaying.RunAsync(request), await worker.RunLiveAsync(request));
                var areEqual = Comparable(expected).Equals(Comparable(actual));
                Assert.True(areEqual, $"seed {seed}, turn {turn}\nreplayed: {expected}\nlive:     {actual}");
                history.Record(request, expected);
            }
        }

        Assert.InRange(runs, 1, turns * 0.8); // Otherwise the workers have replayed nearly every turn.
        await Task.WhenAll(replayingHost.StopAsync(), firstHost.StopAsync(), secondHost.StopAsync());

        // Returns the worker that gets the turn.
        async Task<ScriptedNode> DisturbAsync(ScriptedNode worker, P.OrchestratorRequest request, Random faults)
        {
            var other = live.Single(each => each != worker);
            switch (faults.Next(24))
            {
                case 0:
                    worker.Evict();
                    return worker;
                case 1:
                    return other;
                case var fault and < 4:
                    await worker.RunLiveAsync(ScriptedHistory.EarlierAttemptAt(request, events: faults.Next(1, 3)));
                    return fault == 2 ? worker : other;
                default:
                    return worker;
            }
        }
    }

    private static Task<IHost> StartOursAsync(ScriptedNode node, Action<DurableTaskRegistry> tasks) => StartAsync(services =>
        services.AddSingleton(host => new ClusterChannel(host, node, Values)).CopyMessages()
            .AddSingleton(new ServiceIdentity("shop", new())).AddSingleton(new ServiceClaims(new("shop", []))).AddWorkflows(tasks));

    private static P.OrchestratorResponse Comparable(P.OrchestratorResponse response)
    {
        response.CompletionToken = "";
        DropStackTraces(response);
        return response;
    }

    private static void DropStackTraces(P.OrchestratorResponse response)
    {
        foreach (var action in response.Actions)
        {
            for (var failure = action.CompleteOrchestration?.FailureDetails; failure is not null; failure = failure.InnerFailure)
            {
                failure.StackTrace = null;
            }
        }
    }

    private static void Register(DurableTaskRegistry tasks) => tasks.AddOrchestratorFunc<int, string>("flow", GeneratedProgram.RunAsync);

    private static async Task<IHost> StartAsync(Action<IServiceCollection> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        configure(builder.Services);
        var host = builder.Build();
        await Task.Run(() => host.StartAsync());
        return host;
    }

    /// <summary>Returns the tags that it has removed.</summary>
    private static List<string> Strip(P.OrchestratorResponse response)
    {
        List<string> removed = [];
        foreach (var action in response.Actions)
        {
            var tags = action.ScheduleTask?.Tags ?? action.CreateSubOrchestration?.Tags;
            removed.AddRange(ScopeTags.Where(tag => tags?.Remove(tag) == true));
            var ofEnd = action.CompleteOrchestration?.Tags;
            ofEnd?.Keys.Where(tag => tag.StartsWith("actorcluster.dropped:")).ToList().ForEach(tag => ofEnd.Remove(tag));
        }

        DropStackTraces(response);
        return removed;
    }
}
