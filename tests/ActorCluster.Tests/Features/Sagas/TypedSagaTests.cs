using ActorCluster.Sagas;
using Xunit;
using static ActorCluster.Tests.Sagas.SagaHost;

namespace ActorCluster.Tests.Sagas;

[Collection(nameof(SagaHost))]
public class TypedSagaTests(SagaHost host)
{
    internal static readonly SagaDefinition<Trip> Definition = SagaDefinition.Named<Trip>("typed")
        .Parallel(both => both
            .Step<Hotels>("hotel", hotels => hotels.BookAsync, hotels => hotels.CancelAsync)
            .Step("flight", (trip, _, _) => Task.FromResult(trip with { Seat = "7A" })))
        .WaitForSignal("price").Receiving<decimal>((trip, price) => trip with { Price = price })
        .Step("refuse", (_, _, _) => throw new SagaStepFailedException("too dear")).When(trip => trip.Price > 100);

    [Theory]
    [InlineData(50, null)]
    [InlineData(500, "12 7A 500")]
    public async Task Parallel_steps_and_signals_change_one_state_and_compensations_see_it(int price, string? canceled)
    {
        var id = await host.Client.Sagas.StartAsync("typed", new { guest = "Zoë" });
        await host.WaitsAsync(id, "signal");
        await RefusedAsync("cannot take the data", host.Client.Sagas.SignalAsync(id, "price", "cheap"));
        await host.Client.Sagas.SignalAsync(id, "price", price);
        var saga = await host.Node.Sagas.WhenEndedAsync(id).WaitAsync(Patience);
        Assert.Equal(new Trip("Zoë", 12, "7A", price), Definition.StateOf(saga!));
        Assert.Equal(canceled, (await host.Node.Keys.GetAsync($"canceled/{id}"))?.Value.ToString());
    }

    [Fact]
    public async Task Changes_inputs_of_children_and_texts_are_stored_without_escapes()
    {
        const string Text = "Жук<🍵>";
        var sagas = host.Node.Sagas;
        sagas.Registry.Register(SagaDefinition.Named("letters-child").Step("say", (_, _) => Task.FromResult(Text)));
        sagas.Registry.Register(SagaDefinition.Named<Trip>("letters")
            .Step("seat", (trip, _, _) => Task.FromResult(trip with { Seat = Text }))
            .Child("child", "letters-child").Build());
        await sagas.StartAsync("letters", "letters", """{"guest":"a"}""");
        var parent = await sagas.WhenEndedAsync("letters").WaitAsync(SagaHost.Patience);
        var child = await sagas.WhenEndedAsync("letters:child").WaitAsync(SagaHost.Patience);
        Assert.All(
            [parent!.Outputs[0], child!.Input, child.Outputs[0]],
            stored => Assert.Contains(Text, System.Text.Encoding.UTF8.GetString(stored.Span)));
    }

    [Fact]
    public Task An_input_of_another_type_is_refused() =>
        RefusedAsync("the input is no Trip", host.Client.Sagas.StartAsync("typed", new { room = "large" }));

    [Fact]
    public async Task A_saga_finishes_on_the_version_that_it_began_with()
    {
        var (sagas, begun) = (host.Node.Sagas, SagaDefinition.Named("versions").WaitForSignal("go"));
        sagas.Registry.Register(begun.Step("say", (_, _) => Task.FromResult("1")));
        await sagas.StartAsync("old", "versions", "{}");
        sagas.Registry.Register(begun.WithVersion(2).Sleep("nap", TimeSpan.Zero).Step("say", (_, _) => Task.FromResult("2")));
        await sagas.StartAsync("new", "versions", "{}");
        Assert.Null((await sagas.StartAsync("old", "versions", "{}")).Failure);
        await host.Client.Sagas.StartWithAsync("versions", null, new() { Id = "pinned", Version = 1 });
        await RefusedAsync("has no version 3", host.Client.Sagas.StartWithAsync("versions", null, new() { Version = 3 }));
        foreach (var (id, version) in new[] { ("old", 1), ("new", 2), ("pinned", 1) })
        {
            await sagas.Interventions.SignalAsync(id, "go");
            var saga = await host.EndAsync(id);
            Assert.Equal((version, $"{version}"), (saga.Version, saga.Outputs["say"].ToString()));
        }
    }

    [Fact]
    public async Task Parallel_steps_are_under_way_at_the_same_time()
    {
        var second = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        host.Node.Sagas.Registry.Register(SagaDefinition.Named("both").WithMaxAttempts(1).Parallel(both => both
            .Step("first", (_, _) => second.Task)
            .Step("second", (_, _) => Task.FromResult($"{second.TrySetResult("1")}"))));
        Assert.Null((await host.EndAsync(await host.Client.Sagas.StartAsync("both"))).Error);
    }

    internal sealed record Trip(string Guest, int Room, string? Seat, decimal Price);

    private sealed class Hotels(ActorCluster.Client.IKeysClient keys)
    {
        public Task<Trip> BookAsync(Trip trip, SagaStepContext step, CancellationToken token) => Task.FromResult(trip with { Room = 12 });

        public Task CancelAsync(Trip trip, SagaStepContext step, CancellationToken token) =>
            keys.PutAsync($"canceled/{step.SagaId}", $"{trip.Room} {trip.Seat} {trip.Price}", token);
    }
}
