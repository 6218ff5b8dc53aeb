using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using Akka.Actor;
using Xunit;

namespace ActorCluster.Tests.Sagas;

/// <summary>More sagas are due than may have an actor.</summary>
public sealed class ActiveSagasSpec
{
    [Fact]
    public async Task Sagas_of_one_definition_take_turns_and_do_not_delay_another()
    {
        var mayEnd = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var calls = 0;
        var hanging = SagaDefinition.Named("hanging").Step("a", (_, _) =>
        {
            Interlocked.Increment(ref calls);
            return mayEnd.Task;
        });
        await using var cluster = await StartAsync(2, hanging, SagaDefinition.Named("quick").Step("a", (_, _) => Task.FromResult("")));
        var sagas = cluster.Nodes[0].Sagas;
        string[] ids = ["1", "2", "3", "4", "5"];
        await Task.WhenAll(ids.Select(id => sagas.StartAsync(id, "hanging", "{}")));

        await sagas.StartAsync("other", "quick", "{}");
        await sagas.WhenEndedAsync("other").WaitAsync(LocalCluster.Patience);
        await Eventually.HoldsAsync("the places are taken", () => Volatile.Read(ref calls) >= 2);
        var begun = Volatile.Read(ref calls);
        mayEnd.SetResult("");

        Assert.Equal(2, begun);
        var ended = await Task.WhenAll(ids.Select(id => sagas.WhenEndedAsync(id))).WaitAsync(LocalCluster.Patience);
        Assert.All(ended, saga => Assert.Equal(SagaStatus.Completed, saga!.Status));
    }

    [Fact]
    public async Task A_saga_that_is_canceled_while_it_waits_for_its_turn_is_undone_at_once()
    {
        var calls = 0;
        await using var cluster = await StartAsync(1, SagaDefinition.Named("d").Step("a", HangAsync, (_, _) => Task.FromResult("")));
        var sagas = cluster.Nodes[0].Sagas;
        (await sagas.StartAsync("hangs", "d", "{}")).EnsureSuccess();
        await Eventually.HoldsAsync("the place is taken", () => Volatile.Read(ref calls) == 1);
        using var warnings = Inbox.Create(cluster.Nodes[0].System);
        cluster.Nodes[0].System.EventStream.Subscribe(warnings.Receiver, typeof(Akka.Event.Warning));
        (await sagas.StartAsync("waits", "d", "{}")).EnsureSuccess();
        await Eventually.HoldsAsync("the leader warns", async () =>
            $"{await warnings.ReceiveAsync(LocalCluster.Patience)}".Contains("Sagas of d wait their turn", StringComparison.Ordinal));

        (await sagas.Interventions.CancelAsync("waits")).EnsureSuccess();

        Assert.Equal(SagaStatus.Compensated, (await sagas.WhenEndedAsync("waits").WaitAsync(LocalCluster.Patience))!.Status);
        Assert.Equal(1, calls);

        Task<string> HangAsync(SagaStepContext step, CancellationToken cancellation)
        {
            Interlocked.Increment(ref calls);
            return new TaskCompletionSource<string>().Task.WaitAsync(cancellation);
        }
    }

    [Fact, Long]
    public async Task An_event_that_wakes_more_sagas_than_are_read_at_once_ends_them_all()
    {
        await using var cluster = await StartAsync(500, SagaDefinition.Named("d").WaitForEvent("a", "news", "go", _ => "all"));
        var (node, ids) = (cluster.Nodes[0], Enumerable.Range(0, 3000).Select(number => $"s{number}").ToList());
        await Task.WhenAll(ids.Select(async id => (await node.Sagas.StartAsync(id, "d", "{}")).EnsureSuccess()));
        var all = new SagasQuery(null, ids.Count);
        await Eventually.HoldsAsync("all wait", async () =>
            ((SagasQueryResult)(await node.ReadAsync(all, Consistency.Local, default)).Result!).Sagas
                .All(saga => saga.Flow!.Open is [{ Wait: SagaWait.Event }]));

        (await node.Topics.PublishAsync("news", [new("go", "all", "1"u8.ToArray())])).EnsureSuccess();

        await Eventually.HoldsAsync("all have ended", () => node.Replica.View.Counts!.SagasOf(SagaStatus.Completed) == ids.Count);
    }

    private static Task<LocalCluster> StartAsync(int maxActive, params SagaDefinition[] definitions) => LocalCluster.OpenAsync(
        Directory.CreateTempSubdirectory("actorcluster-").FullName,
        [new("n1")],
        $"sagas {{ max-active = {maxActive}, step-timeout = 5m }}",
        definitions);
}
