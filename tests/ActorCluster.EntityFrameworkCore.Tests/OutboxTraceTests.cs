using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Sagas;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Xunit;

namespace ActorCluster.Tests.EntityFrameworkCore;

public sealed class OutboxTraceTests(SharedNode node) : DatabaseTest(node)
{
    [Fact]
    [Long]
    public async Task Sagas_and_workflows_that_share_a_commit_continue_their_own_traces()
    {
        var expected = new[] { "saga-1", "saga-2", "flow-1", "flow-2" }.ToDictionary(id => id, _ => ActivityTraceId.CreateRandom());
        var seen = new ConcurrentDictionary<string, ActivityTraceId?>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name is "ActorCluster" or "Microsoft.DurableTask",
            Sample = (ref ActivityCreationOptions<ActivityContext> options) =>
                expected.ContainsValue(options.TraceId) ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
        };
        ActivitySource.AddActivityListener(listener);
        var saga = SagaDefinition.Named("traced").Step("look", (step, _) => Task.FromResult(Look(step.SagaId)));
        await using var own = await ActorClusterTestHost.StartAsync(services => services.AddActorCluster(options => options.AddSaga(saga))
            .AddWorkflows(tasks => tasks
                .AddOrchestratorFunc("traced", context => context.CallActivityAsync("look"))
                .AddActivityFunc("look", context => Look(context.InstanceId))));

        var app = await StartAsync(services => services.AddOutbox<ShopDb>(), own.Cluster);
        await using var db = app.NewContext();
        foreach (var (id, trace) in expected)
        {
            using var request = BeginRequest(trace);
            _ = id.StartsWith("saga") ? app.Outbox.StartSaga(db, "traced", id: id) : app.Outbox.StartWorkflow(db, "traced", id: id);
        }

        await db.SaveChangesAsync();
        await Eventually.HoldsAsync("all four have run", () => seen.Count == 4);
        Assert.All(expected, each => Assert.Equal(each.Value, seen[each.Key]));

        string Look(string id) => $"{seen[id] = Activity.Current?.TraceId}";
    }

    private static Activity BeginRequest(ActivityTraceId trace) =>
        new Activity("request").SetParentId(trace, ActivitySpanId.CreateRandom(), ActivityTraceFlags.Recorded).Start();
}
