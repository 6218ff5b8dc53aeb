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

/// <summary>Sagas on a leader without a cluster. Every call that a step makes is noted by its idempotency key.</summary>
public class SagaSpec : PatientTestKit
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(10);

    private readonly FakeReplica replica;
    private readonly SagaService sagas;
    private readonly ConcurrentQueue<string> calls = new();

    public SagaSpec()
    {
        replica = new FakeReplica(Sys);
        var signals = new Signals();
        var settings = new SagaSettings([], 3, TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(5), TimeSpan.FromSeconds(5))
        {
            CompensateFor = TimeSpan.FromMilliseconds(100),
        };
        sagas = new SagaService(replica, new SagaRegistry(new HttpSteps(new HttpClient(), NoGuard.Instance)), signals, TimeProvider.System);
        Sys.ActorOf(SagasActor.Props(replica, sagas, settings, signals, new()), SagasActor.Name).Tell(new Identify(null), TestActor);
        ExpectMsg<ActorIdentity>();
    }

    [Fact]
    public async Task A_leader_runs_the_steps_in_order_and_tells_of_the_end_in_the_same_entry()
    {
        Lead(1);
        var saga = await RunAsync(Order(Note("reserved"), Note("paid"), Note("shipped")).PublishingTo("orders"));
        Assert.Equal(SagaStatus.Completed, saga.Status);
        Assert.Equal(["o-1/0/action", "o-1/1/action", "o-1/2/action"], calls);
        Assert.Equal(4, replica.Commands);
        var events = replica.Ask<EventsResult>(new EventsQuery("orders", Offset.First, 10, 100_000)).Events;
        Assert.Equal(["saga.started o-1", "saga.completed o-1"], events.Select(each => $"{each.Type} {each.Key}"));
        Assert.Equal(
            """{"id":"o-1","definition":"order","status":"completed","input":{"n":1},"outputs":{"reserve":"reserved","pay":"paid","ship":"shipped"},"error":null}""",
            System.Text.Encoding.UTF8.GetString(events[1].Data.Span));
    }

    [Fact]
    public async Task A_leader_runs_a_saga_that_came_with_the_snapshot_of_a_repair()
    {
        Lead(1);
        await RunAsync(Order(Note("reserved"), Note("paid"), Note("shipped")));
        var actor = await Sys.ActorSelection($"/user/{SagasActor.Name}").ResolveOne(Soon);
        Sys.EventStream.Unsubscribe(actor, typeof(SagaTouched));
        await sagas.StartAsync("o-2", "order", "{}");

        Sys.EventStream.Publish(new Contracts.StateReplaced());

        await AwaitAssertAsync(() => Assert.Contains("o-2/2/action", calls), Soon);
    }

    [Fact]
    public async Task A_step_that_fails_for_good_has_the_others_undone_last_first()
    {
        Lead(1);
        var saga = await RunAsync(Order(Note("reserved"), Note("paid"), (_, _) => throw new SagaStepFailedException("no such address")));
        Assert.Equal(SagaStatus.Compensated, saga.Status);
        Assert.Equal(["o-1/0/action", "o-1/1/action", "o-1/1/compensation", "o-1/0/compensation"], calls);
        Assert.Equal("ship: no such address", (string?)SagaJson.Summary(saga)["error"]);
    }

    [Fact]
    public async Task A_step_that_throws_is_tried_again_with_the_same_key_and_then_given_up()
    {
        Lead(1);
        var saga = await RunAsync(Order(Note("reserved"), Failing("down"), Note("shipped")));
        Assert.Equal(SagaStatus.Compensated, saga.Status);
        Assert.Equal(["o-1/0/action", "o-1/1/action", "o-1/1/action", "o-1/1/action", "o-1/1/compensation", "o-1/0/compensation"], calls);
        Assert.Equal(["retry", "retry", "failed", "succeeded"], saga.History.Where(each => each.Step == 1).Select(each => each.Outcome));
    }

    [Fact]
    public async Task A_compensation_that_is_given_up_leaves_the_saga_stuck()
    {
        Lead(1);
        var definition = SagaDefinition.Named("order")
            .Step("reserve", Note("reserved"), Failing("down"))
            .Step("pay", (_, _) => throw new SagaStepFailedException("no money"));
        Assert.Equal(SagaStatus.Stuck, (await RunAsync(definition)).Status);
    }

    [Theory]
    [InlineData(1, "1234567890", "")]
    [InlineData(2, "", "the output is not kept: as ordered")]
    public async Task Outputs_that_are_too_large_for_a_command_do_not_keep_a_saga_from_its_end(int refusals, string kept, string note)
    {
        Lead(1);
        var saga = await RunAsync(SagaDefinition.Named("order").PublishingTo("orders").Step("reserve", (_, _) =>
        {
            for (var refusal = 0; refusal < refusals; refusal++)
                replica.FailNext(Failure.Types.Code.TooLarge, isApplied: false);
            return Task.FromResult("1234567890");
        }));
        Assert.Equal(SagaStatus.Completed, saga.Status);
        Assert.Equal((kept, note), (System.Text.Encoding.UTF8.GetString(saga.Outputs[0].Span), saga.History[0].Error));
        var told = replica.Ask<EventsResult>(new EventsQuery("orders", Offset.First, 10, 100_000)).Events[^1];
        Assert.Contains("\"outputs\":{},", System.Text.Encoding.UTF8.GetString(told.Data.Span), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_step_that_takes_too_long_is_cancelled_and_tried_again()
    {
        Lead(1);
        var saga = await RunAsync(SagaDefinition.Named("order").WithStepTimeout(TimeSpan.FromMilliseconds(50)).Step("reserve", async (context, token) =>
        {
            if (context.Attempt == 1)
                await Task.Delay(Timeout.Infinite, token);
            return "";
        }));
        Assert.Equal("step 'reserve' did not end within 0.05 s", saga.History[0].Error);
        Assert.Equal(SagaStatus.Completed, saga.Status);
    }

    [Theory]
    [InlineData(Failure.Types.Code.Unavailable, false)]
    [InlineData(Failure.Types.Code.OutcomeUnknown, true)]
    [InlineData(Failure.Types.Code.OutcomeUnknown, false)]
    internal async Task A_move_that_is_not_confirmed_is_repeated_or_found_in_the_state(Failure.Types.Code code, bool isApplied)
    {
        sagas.Registry.Register(SagaDefinition.Named("order").Step("reserve", Note("reserved")));
        Assert.Null((await sagas.StartAsync("o-1", "order", "{}")).Failure);
        replica.FailNext(code, isApplied);
        Lead(1);
        var saga = await sagas.WhenEndedAsync("o-1").WaitAsync(Soon);
        Assert.Equal(SagaStatus.Completed, saga!.Status);
        Assert.Equal(["o-1/0/action"], calls);
    }

    [Fact]
    public async Task A_leader_that_is_deposed_in_the_middle_of_a_step_lets_go_and_the_next_one_repeats_the_step()
    {
        var (begun, cancelled) = (new TaskCompletionSource(), new TaskCompletionSource());
        sagas.Registry.Register(SagaDefinition.Named("order").Step("reserve", Note("reserved")).Step("pay", async (context, token) =>
        {
            calls.Enqueue(context.IdempotencyKey);
            if (!begun.TrySetResult())
                return "";
            token.Register(cancelled.SetResult);
            await Task.Delay(Timeout.Infinite, token);
            return "";
        }));
        Lead(1);
        await sagas.StartAsync("o-1", "order", "{}");
        await begun.Task.WaitAsync(Soon);
        Sys.EventStream.Publish(new LeadershipChanged(new NodeId("n2"), new Term(2), IsSelf: false));
        await cancelled.Task.WaitAsync(Soon);
        Assert.Equal(SagaStatus.Running, replica.Ask<SagaQueryResult>(new SagaQuery("o-1")).Saga.Status);
        Lead(3);
        Assert.Equal(SagaStatus.Completed, (await sagas.WhenEndedAsync("o-1").WaitAsync(Soon))!.Status);
        Assert.Equal(["o-1/0/action", "o-1/1/action", "o-1/1/action"], calls);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public async Task A_step_that_is_refused_is_undone_itself_only_if_an_earlier_attempt_may_have_done_it(int refusedAt, bool isUndone)
    {
        Lead(1);
        var saga = await RunAsync(SagaDefinition.Named("order").Step("pay", Refusing(refusedAt), Note("")));
        Assert.Equal(SagaStatus.Compensated, saga.Status);
        Assert.Equal(isUndone, calls.Contains("o-1/0/compensation"));
    }

    [Fact]
    public async Task A_step_that_another_leader_may_have_done_is_undone_itself_when_it_is_refused()
    {
        var begun = new TaskCompletionSource();
        sagas.Registry.Register(SagaDefinition.Named("order").Step("pay", (context, token) =>
        {
            calls.Enqueue(context.IdempotencyKey);
            return begun.TrySetResult() ? Task.Delay(Timeout.Infinite, token).ContinueWith(_ => "", token) : throw new SagaStepFailedException("no money");
        }, Note("")));
        Lead(1);
        await sagas.StartAsync("o-1", "order", "{}");
        await begun.Task.WaitAsync(Soon);
        Sys.EventStream.Publish(new LeadershipChanged(new NodeId("n2"), new Term(2), IsSelf: false));
        Lead(3);
        Assert.Equal(SagaStatus.Compensated, (await sagas.WhenEndedAsync("o-1").WaitAsync(Soon))!.Status);
        Assert.Equal(["o-1/0/action", "o-1/0/action", "o-1/0/compensation"], calls);
    }

    [Fact]
    public async Task A_step_on_keys_fails_when_they_have_no_space()
    {
        var json = """{"name":"x","steps":[{"name":"a","action":{"keys":{"put":[{"key":"k","value":1}]}}}]}"""u8.ToArray();
        await sagas.StartAsync("o-1", json, "{}");
        replica.FailNext(Failure.Types.Code.NoSpace, isApplied: false);
        Lead(1);
        Assert.Equal("a: as ordered", SagaJson.ErrorOf((await sagas.WhenEndedAsync("o-1").WaitAsync(Soon))!));
    }

    [Fact]
    public async Task A_step_on_keys_waits_for_space_if_there_is_no_way_back()
    {
        var json = """
            {"name":"x","backoff":{"min":"1ms","max":"1ms"},"steps":[
              {"name":"a","pivot":true,"action":{"keys":{"delete":[{"key":"k"}]}}},
              {"name":"b","action":{"keys":{"put":[{"key":"k","value":1}]}}}]}
            """u8.ToArray();
        await sagas.StartAsync("o-1", json, "{}");
        await sagas.Interventions.SkipAsync("o-1", "a");
        replica.FailNext(Failure.Types.Code.NoSpace, isApplied: false);
        Lead(1);
        var saga = (await sagas.WhenEndedAsync("o-1").WaitAsync(Soon))!;
        Assert.Equal(["succeeded", "retry", "succeeded"], saga.History.Select(each => each.Outcome));
    }

    [Fact]
    public async Task The_history_says_which_steps_had_nothing_to_undo()
    {
        Lead(1);
        var definition = SagaDefinition.Named("order").Step("reserve", Note(""), Note("")).Step("look", Note("")).Step("pay", Refusing(1));
        var saga = await RunAsync(definition);
        Assert.Equal(
            ["reserve succeeded", "look succeeded", "pay failed", "look skipped", "reserve succeeded"],
            saga.History.Select(each => $"{saga.Steps[each.Step]} {each.Outcome}"));
    }

    [Fact]
    public async Task Starting_a_saga_again_is_answered_the_same_and_what_cannot_be_started_is_refused()
    {
        sagas.Registry.Register(Order(Note(""), Note(""), Note("")).PublishingTo("orders"));
        var first = await sagas.StartAsync("o-1", "order", "{}");
        Assert.Equal("o-1", first.Results[0].SagaStarted.Id);
        Assert.Equal("o-1", (await sagas.StartAsync("o-1", "order", "{}")).Results[0].SagaStarted.Id);
        Assert.Equal(Failure.Types.Code.Conflict, (await sagas.StartAsync("o-1", "order", "{\"other\":1}")).Failure.Code);
        Assert.Equal(Failure.Types.Code.Invalid, (await sagas.StartAsync("o-2", "order", "{")).Failure.Code);
        var unknown = (await sagas.StartAsync("o-2", "refund", "{}")).Failure;
        Assert.Equal("there is no saga definition 'refund' at this node; there are: order", unknown.Message);
        Assert.Equal(new Offset(1), replica.Ask<EventsResult>(new EventsQuery("orders", Offset.First, 9, 999)).Last);
        Assert.Null(await sagas.WhenEndedAsync("o-9"));
        Assert.Empty(calls);
    }

    [Fact]
    public async Task The_same_id_is_the_same_saga_however_its_input_is_written_and_whatever_its_definition_says_now()
    {
        const string First = """{"name":"refund","steps":[{"name":"pay","action":{"url":"http://h/1"}}]}""";
        const string Later = """{"name":"refund","steps":[{"name":"look","action":{"url":"http://h/{input.who}"}}]}""";
        Assert.Null((await sagas.StartAsync("o-1", System.Text.Encoding.UTF8.GetBytes(First), """{"a":1,"b":[2,"é"]}""")).Failure);
        var again = await sagas.StartAsync("o-1", System.Text.Encoding.UTF8.GetBytes(Later), """{ "b": [2, "\u00e9"], "a": 1 }""");
        Assert.Equal("o-1", again.Results[0].SagaStarted.Id);
        var other = await sagas.StartAsync("o-1", System.Text.Encoding.UTF8.GetBytes(First), """{"a":1,"b":[2]}""");
        Assert.Equal(Failure.Types.Code.Conflict, other.Failure.Code);
        Assert.Equal(["pay"], replica.Ask<SagaQueryResult>(new SagaQuery("o-1")).Saga.Steps);
    }

    [Fact]
    public async Task A_stuck_saga_goes_on_when_it_is_told_to()
    {
        Lead(1);
        var isDown = true;
        var definition = SagaDefinition.Named("order")
            .Step("reserve", Note(""), (_, _) => isDown ? throw new SagaStepFailedException("down") : Task.FromResult(""))
            .Step("pay", (_, _) => throw new SagaStepFailedException("no money"));
        Assert.Equal(SagaStatus.Stuck, (await RunAsync(definition)).Status);
        isDown = false;
        Assert.Equal("Compensating", (await sagas.Interventions.RetryAsync("o-1")).Results[0].SagaAdvanced.Status);
        Assert.Equal(SagaStatus.Compensated, (await sagas.WhenEndedAsync("o-1").WaitAsync(Soon))!.Status);
        Assert.Equal("Compensated", (await sagas.Interventions.RetryAsync("o-1")).Results[0].SagaAdvanced.Status);
        Assert.Equal(Failure.Types.Code.NotFound, (await sagas.Interventions.RetryAsync("o-2")).Failure.Code);
    }

    [Fact]
    public async Task Sagas_are_listed_page_by_page_the_newest_first()
    {
        sagas.Registry.Register(Order(Note(""), Note(""), Note("")));
        foreach (var id in (string[])["c", "a", "b"])
        {
            var started = replica.Commands;
            Assert.Null((await sagas.StartAsync(id, "order", "{}")).Failure);
            Assert.Equal(started + 1, replica.Commands);
            var from = DateTimeOffset.UtcNow;
            Assert.True(SpinWait.SpinUntil(() => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() > from.ToUnixTimeMilliseconds(), Soon));
        }

        var newest = new SagasQuery(null, 2) { IsNewestFirst = true };
        Assert.Equal(["b", "a"], replica.Ask<SagasQueryResult>(newest).Sagas.Select(saga => saga.Id));
        Assert.Equal(["c"], replica.Ask<SagasQueryResult>(newest with { After = "a" }).Sagas.Select(saga => saga.Id));
    }

    private SagaStepAction Note(string output) => (context, _) =>
    {
        calls.Enqueue(context.IdempotencyKey);
        return Task.FromResult(output);
    };

    /// <summary>Fails for good at this attempt; before it, nobody knows.</summary>
    private SagaStepAction Refusing(int attempt) => (context, _) =>
    {
        calls.Enqueue(context.IdempotencyKey);
        throw context.Attempt == attempt ? new SagaStepFailedException("no money") : new IOException("cut");
    };

    private SagaStepAction Failing(string error) => (context, _) =>
    {
        calls.Enqueue(context.IdempotencyKey);
        throw new IOException(error);
    };

    private SagaDefinition Order(SagaStepAction reserve, SagaStepAction pay, SagaStepAction ship) =>
        SagaDefinition.Named("order").Step("reserve", reserve, Note("")).Step("pay", pay, Note("")).Step("ship", ship);

    private void Lead(long term) => Sys.EventStream.Publish(new LeadershipChanged(replica.Name, new Term(term), IsSelf: true));

    private async Task<SagaState> RunAsync(SagaDefinition definition)
    {
        sagas.Registry.Register(definition);
        Assert.Null((await sagas.StartAsync("o-1", definition.Name, """{"n":1}""")).Failure);
        return (await sagas.WhenEndedAsync("o-1").WaitAsync(Soon))!;
    }
}

/// <summary>Lets every call through.</summary>
internal sealed class NoGuard : ICallGuard
{
    public static readonly NoGuard Instance = new();

    public Task<T> CallAsync<T>(string dependency, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken) =>
        call(cancellationToken);
}
