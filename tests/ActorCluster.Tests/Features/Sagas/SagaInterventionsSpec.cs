using System.Collections.Concurrent;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Sagas;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas;
using ActorCluster.Sagas.HttpCalls;
using ActorCluster.Sagas.Running;
using ActorCluster.Settings;
using Akka.Actor;
using Xunit;
using Failure = ActorCluster.Machine.Wire.Failure;

namespace ActorCluster.Tests.Sagas;

/// <summary>What a person does to sagas on a leader without a cluster. An attempt that failed is repeated after an hour.</summary>
public class SagaInterventionsSpec : PatientTestKit
{
    private static readonly TimeSpan s_soon = TimeSpan.FromSeconds(10);

    private readonly FakeReplica _replica;
    private readonly SagaService _sagas;
    private readonly ConcurrentQueue<string> _calls = new();
    private bool _isDown = true;

    public SagaInterventionsSpec()
    {
        _replica = new FakeReplica(Sys);
        var signals = new Signals();
        var hour = TimeSpan.FromHours(1);
        var settings = new SagaSettings([], 5, hour, hour, s_soon) { CompensateFor = TimeSpan.FromDays(1) };
        _sagas = new(_replica, new SagaRegistry(new HttpSteps(new HttpClient(), NoGuard.Instance)), signals, TimeProvider.System);
        Sys.ActorOf(SagasActor.Props(_replica, _sagas, settings, signals, new()), SagasActor.Name).Tell(new Identify(null), TestActor);
        ExpectMsg<ActorIdentity>();
        Sys.EventStream.Publish(new LeadershipChanged(_replica.Name, new Term(1), IsSelf: true));
    }

    [Fact]
    public async Task An_attempt_that_somebody_asks_for_counts_once()
    {
        await StartAsync(SagaDefinition.Named("order").Step("pay", Call("pay", WhenUp)).WithMaxAttempts(3));
        await WaitsAsync(attempt: 2);
        await _sagas.Interventions.RetryAsync("o-1");
        await WaitsAsync(attempt: 4);
        _isDown = false;
        await _sagas.Interventions.RetryAsync("o-1");
        Assert.Equal(SagaStatus.Completed, (await EndAsync()).Status);
        Assert.Equal(["pay 1", "pay 3", "pay 5"], _calls);
    }

    [Fact]
    public async Task A_saga_that_waits_for_its_next_attempt_makes_it_when_somebody_asks()
    {
        await StartAsync(SagaDefinition.Named("order").Step("pay", Call("pay", WhenUp)));
        await WaitsAsync(attempt: 2);
        _isDown = false;
        Assert.Equal("Running", Status(await _sagas.Interventions.RetryAsync("o-1")));
        var saga = await EndAsync();
        Assert.Equal(SagaStatus.Completed, saga.Status);
        Assert.Equal(["pay 1", "pay 3"], _calls);
        Assert.Equal(["retry", "refused", "succeeded"], saga.History.Select(each => each.Outcome));
        Assert.Equal(Failure.Types.Code.Conflict, (await _sagas.Interventions.RetryAsync("o-1")).Failure.Code);
    }

    [Fact]
    public async Task A_step_that_was_done_by_hand_is_passed_over_and_the_next_one_finds_its_output()
    {
        await StartAsync(SagaDefinition.Named("order").PublishingTo("orders")
            .Step("pay", Call("pay", WhenUp)).Step("ship", Call("ship", saga => saga.Outputs["pay"])));
        await WaitsAsync(attempt: 2);
        Assert.Equal(Failure.Types.Code.Conflict, (await _sagas.Interventions.SkipAsync("o-1", "ship")).Failure.Code);
        Assert.Equal(Failure.Types.Code.Invalid, (await _sagas.Interventions.SkipAsync("o-1", "sip")).Failure.Code);
        Assert.Equal("Running", Status(await _sagas.Interventions.SkipAsync("o-1", "pay", """{"receipt":7}""")));
        var saga = await EndAsync();
        Assert.Equal(SagaStatus.Completed, saga.Status);
        Assert.Equal("""{"receipt":7}""", System.Text.Encoding.UTF8.GetString(saga.Outputs[1].Span));
        Assert.Equal("done by hand", saga.History[1].Error);
        Assert.Equal("Completed", Status(await _sagas.Interventions.SkipAsync("o-1", "pay")));
        Assert.Equal(["pay 1", "ship 1"], _calls);
    }

    [Fact]
    public async Task The_end_is_told_of_where_the_last_step_is_passed_over()
    {
        await StartAsync(SagaDefinition.Named("order").PublishingTo("orders").Step("pay", Call("pay", WhenUp)));
        await WaitsAsync(attempt: 2);
        Assert.Equal("Completed", Status(await _sagas.Interventions.SkipAsync("o-1", "pay")));
        var events = _replica.Ask<EventsResult>(new EventsQuery("orders", Offset.First, 10, 100_000)).Events;
        Assert.Equal(["saga.started", "saga.completed"], events.Select(each => each.Type));
    }

    [Fact]
    public async Task A_canceled_saga_is_undone_and_so_is_the_step_that_waited()
    {
        await StartAsync(SagaDefinition.Named("order")
            .Step("reserve", Call("reserve"), Call("release"))
            .Step("pay", Call("pay", WhenUp), Call("refund"))
            .Step("ship", Call("ship")));
        await WaitsAsync(attempt: 2);
        Assert.Equal("Compensating", Status(await _sagas.Interventions.CancelAsync("o-1", "the customer\nhas called")));
        var saga = await EndAsync();
        Assert.Equal(SagaStatus.Compensated, saga.Status);
        Assert.Equal("pay: canceled: the customer has called", (string?)SagaJson.Summary(saga)["error"]);
        Assert.Equal(["reserve 1", "pay 1", "refund 1", "release 1"], _calls);
        Assert.Equal("Compensated", Status(await _sagas.Interventions.CancelAsync("o-1")));
        Assert.Equal(Failure.Types.Code.NotFound, (await _sagas.Interventions.CancelAsync("o-2")).Failure.Code);
    }

    [Fact]
    public async Task A_call_that_is_under_way_when_its_saga_is_canceled_is_waited_for_and_undone_by_what_it_answered()
    {
        var (entered, release) = (new TaskCompletionSource(), new TaskCompletionSource<string>());
        await StartAsync(SagaDefinition.Named("order")
            .Step(
                "pay",
                (_, _) =>
                {
                    entered.SetResult();
                    return release.Task;
                },
                Call("refund", saga => saga.Outputs["pay"]))
            .Step("ship", Call("ship")));
        await entered.Task.WaitAsync(s_soon);
        Assert.Equal("Compensating", Status(await _sagas.Interventions.CancelAsync("o-1")));
        Assert.Empty(_calls);
        release.SetResult("7");
        Assert.Equal(SagaStatus.Compensated, (await EndAsync()).Status);
        Assert.Equal(["refund 1"], _calls);
    }

    [Fact]
    public async Task A_compensation_that_fails_is_passed_over_once_somebody_has_undone_the_step()
    {
        await StartAsync(SagaDefinition.Named("order")
            .Step("reserve", Call("reserve"), Call("release"))
            .Step("pay", Call("pay"), Call("refund", WhenUp))
            .Step("ship", (_, _) => throw new SagaStepFailedException("no such address")));
        await WaitsAsync(attempt: 2);
        Assert.Equal("Compensating", Status(await _sagas.Interventions.SkipAsync("o-1", "pay")));
        Assert.Equal(SagaStatus.Compensated, (await EndAsync()).Status);
        Assert.Equal(["reserve 1", "pay 1", "refund 1", "release 1"], _calls);
    }

    [Fact]
    public async Task A_saga_is_started_again_as_a_new_one()
    {
        _isDown = false;
        await StartAsync(SagaDefinition.Named("order").Step("pay", Call("pay", saga => saga.Input)));
        await EndAsync();
        Assert.Equal("o-2", (await _sagas.StartLikeAsync("o-2", "o-1")).Results[0].SagaStarted.Id);
        Assert.Equal("o-3", (await _sagas.StartLikeAsync("o-3", "o-1", """{"n":2}""")).Results[0].SagaStarted.Id);
        var inputs = await Task.WhenAll(_sagas.WhenEndedAsync("o-2"), _sagas.WhenEndedAsync("o-3")).WaitAsync(s_soon);
        Assert.Equal(["""{"n":1}""", """{"n":2}"""], inputs.Select(saga => System.Text.Encoding.UTF8.GetString(saga!.Outputs[0].Span)));
        Assert.Equal(Failure.Types.Code.NotFound, (await _sagas.StartLikeAsync("o-4", "none")).Failure.Code);
        Assert.Equal(["o-3", "o-2"], _replica.Ask<SagasQueryResult>(new SagasQuery(null, 2) { IsNewestFirst = true, Definition = "order" }).Sagas.Select(saga => saga.Id).OrderDescending());
        Assert.Empty(_replica.Ask<SagasQueryResult>(new SagasQuery(null, 2) { Definition = "refund" }).Sagas);
    }

    private static string Status(Answer answer) => answer.Results[0].SagaAdvanced.Status;

    private string WhenUp(SagaStepContext saga) => _isDown ? throw new IOException("down") : "";

    private SagaStepAction Call(string name, Func<SagaStepContext, string>? output = null) => (saga, _) =>
    {
        _calls.Enqueue($"{name} {saga.Attempt}");
        return Task.FromResult(output?.Invoke(saga) ?? "");
    };

    private async Task StartAsync(SagaDefinition definition)
    {
        _sagas.Registry.Register(definition);
        Assert.Null((await _sagas.StartAsync("o-1", definition.Name, """{"n":1}""")).Failure);
    }

    private async Task WaitsAsync(int attempt) => await AwaitConditionAsync(
        async () => await _sagas.FindAsync("o-1", Consistency.Local) is { } saga && saga.Attempt == attempt && saga.DueUnixMs > 0, s_soon);

    private async Task<SagaState> EndAsync() => (await _sagas.WhenEndedAsync("o-1").WaitAsync(s_soon))!;
}
