using System.Collections.Concurrent;
using System.Text.Json;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using Xunit;

namespace ActorCluster.Tests.Sagas;

public sealed class LargeChildOutputSpec
{
    [Fact]
    public async Task A_saga_whose_state_needs_an_output_that_does_not_fit_the_log_is_undone_with_its_child()
    {
        ConcurrentQueue<string> undone = [];
        var child = SagaDefinition.Named("scan").Step("front", ScanAsync, UndoAsync).Step("back", ScanAsync, UndoAsync);
        var parent = SagaDefinition.Named<Order>("order")
            .Step("pay", (order, _, _) => Task.FromResult(order), (_, context, token) => UndoAsync(context, token))
            .Child("papers", "scan").Receiving<Dictionary<string, string>>((order, pages) => order with { Pages = pages.Count });
        await using var cluster = await LocalCluster.StartAsync("", child, parent.Build());

        (await cluster.Nodes[0].Sagas.StartAsync("s", "order", "{}")).EnsureSuccess();

        Assert.Equal(SagaStatus.Compensated, (await cluster.Nodes[0].Sagas.WhenEndedAsync("s").WaitAsync(LocalCluster.Patience))!.Status);
        Assert.Equal(["back", "front", "pay"], undone.Distinct());

        static Task<string> ScanAsync(SagaStepContext context, CancellationToken token) =>
            Task.FromResult(JsonSerializer.Serialize(new string('x', 1 << 20)));

        Task<string> UndoAsync(SagaStepContext context, CancellationToken token)
        {
            undone.Enqueue(context.Step);
            return Task.FromResult("");
        }
    }

    private sealed record Order(int Pages);
}
