using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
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
        await using var cluster = await StartAsync(hanging, SagaDefinition.Named("quick").Step("a", (_, _) => Task.FromResult("")));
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
    public async Task An_event_that_wakes_more_sagas_than_are_read_at_once_ends_them_all()
    {
        await using var cluster = await StartAsync(SagaDefinition.Named("d").WaitForEvent("a", "news", "go", _ => "all"));
        var (node, ids) = (cluster.Nodes[0], Enumerable.Range(0, 1500).Select(number => $"s{number}").ToList());
        await Task.WhenAll(ids.Select(id => node.Sagas.StartAsync(id, "d", "{}")));

        (await node.Topics.PublishAsync("news", [new("go", "all", "1"u8.ToArray())])).EnsureSuccess();

        await Eventually.HoldsAsync("all have ended", () => node.View.Counts!.SagasOf(SagaStatus.Completed) == ids.Count);
    }

    private static Task<LocalCluster> StartAsync(params SagaDefinition[] definitions) => LocalCluster.OpenAsync(
        Directory.CreateTempSubdirectory("actorcluster-").FullName,
        [new("n1")],
        "sagas { max-active = 2, step-timeout = 5m }",
        definitions);
}
