using System.Collections.Concurrent;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using Xunit;

namespace ActorCluster.Tests.Sagas;

/// <summary>A leader with room for the calls of two sagas with a large input.</summary>
public sealed class CallMemorySpec : IAsyncLifetime
{
    private static readonly string Large = $"\"{new string('x', 100_000)}\"";

    private readonly TaskCompletionSource _mayEnd = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<string> _called = new();
    private LocalCluster _cluster = null!;

    private SagaService Sagas => _cluster.Nodes[0].Replica.SagaService;

    public async Task InitializeAsync() => _cluster = await LocalCluster.OpenAsync(
        Directory.CreateTempSubdirectory("actorcluster-").FullName,
        [new("n1")],
        "memory.transfer-bytes = 1100000, sagas.step-timeout = 5m",
        SagaDefinition.Named("d").Step("a", async (step, cancellation) =>
        {
            _called.Enqueue(step.SagaId);
            await (step.SagaId == "small" ? Task.CompletedTask : _mayEnd.Task.WaitAsync(cancellation));
            return "";
        }));

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Further_large_calls_wait_for_room_and_a_small_one_does_not()
    {
        string[] ids = ["1", "2", "3", "4", "5"];
        await StartAsync(ids);

        (await Sagas.StartAsync("small", "d", "{}")).EnsureSuccess();
        await Sagas.WhenEndedAsync("small").WaitAsync(LocalCluster.Patience);
        var called = _called.Count;
        _mayEnd.SetResult();

        Assert.Equal(3, called);
        var ended = await Task.WhenAll(ids.Select(id => Sagas.WhenEndedAsync(id))).WaitAsync(LocalCluster.Patience);
        Assert.All(ended, saga => Assert.Equal((SagaStatus.Completed, 1), (saga!.Status, saga.History.Count)));
        await Eventually.HoldsAsync("all room is free", () => Sagas.Memory!.HasRoomFor(long.MaxValue / 2));
    }

    [Fact]
    public async Task A_saga_that_is_canceled_while_it_waits_for_room_makes_no_call_and_keeps_no_room()
    {
        await StartAsync("1", "2");
        await StartAsync("waits");
        await Eventually.HoldsAsync("it waits", () => Sagas.Memory!.IsAwaited);

        (await Sagas.Interventions.CancelAsync("waits")).EnsureSuccess();
        await Sagas.WhenEndedAsync("waits").WaitAsync(LocalCluster.Patience);
        _mayEnd.SetResult();

        await Eventually.HoldsAsync("all room is free", () => Sagas.Memory!.HasRoomFor(long.MaxValue / 2));
        Assert.DoesNotContain("waits", _called);
    }

    private async Task StartAsync(params string[] ids)
    {
        foreach (var id in ids)
        {
            (await Sagas.StartAsync(id, "d", Large)).EnsureSuccess();
        }

        await Eventually.HoldsAsync("two calls run", () => _called.Count >= 2);
    }
}
