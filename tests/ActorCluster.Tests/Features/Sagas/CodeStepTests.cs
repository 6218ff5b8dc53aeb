using ActorCluster.Core.Sagas;
using ActorCluster.Sagas;
using ActorCluster.Sagas.Typed;
using Xunit;
using static ActorCluster.Tests.Sagas.SagaHost;

namespace ActorCluster.Tests.Sagas;

/// <summary>Steps and states as applications write them.</summary>
[Collection(nameof(SagaHost))]
public sealed class CodeStepTests(SagaHost host)
{
    private readonly string _name = Guid.NewGuid().ToString("N");

    [Fact]
    public async Task A_step_whose_second_call_was_turned_away_is_undone_itself()
    {
        SagaStepAction pay = (_, _) => throw new HttpRequestException(HttpRequestError.ConnectionError, "paid, but the ledger is down");
        SagaStepAction refund = (_, _) => Task.FromResult("");
        var saga = await RunAsync(SagaDefinition.Named(_name).WithMaxAttempts(1).Step("pay", pay, refund));
        Assert.Equal([("failed", false), ("succeeded", true)], saga.History.Select(entry => (entry.Outcome, entry.Compensating)));
    }

    [Fact]
    public async Task An_untyped_output_that_does_not_fit_the_state_is_not_taken_for_a_changed_type()
    {
        var definition = SagaDefinition.Named<Payment>(_name)
            .With(saga => saga.Step("quote", (_, _) => Task.FromResult("[]"))).Receiving<Guid>((payment, id) => payment with { Id = id })
            .Step("pay", (payment, _, _) => Task.FromResult(payment)).Build();
        var saga = await RunAsync(definition);
        Assert.Equal((SagaStatus.Compensated, null), (saga.Status, StoredState.Of(saga, definition).Problem));
    }

    [Fact]
    public async Task A_failure_for_good_is_not_repeated_if_the_step_has_blocked_for_it()
    {
        var saga = await RunAsync(Once((_, _) => throw new AggregateException(new SagaStepFailedException("no"))).WithMaxAttempts(2));
        Assert.Equal("no", Assert.Single(saga.History).Error);
    }

    [Fact]
    public async Task A_step_fails_for_a_subclass_that_would_be_kept_as_its_base()
    {
        var saga = await RunAsync(Changing(cart => cart.Means = new Card("Ada", "4111")).Build());
        Assert.Contains("$.Means: a Card would be kept only as a Means, without Number", saga.History[0].Error);
    }

    [Fact]
    public async Task A_step_that_is_canceled_while_a_breaker_refuses_its_second_call_is_undone_itself()
    {
        var paid = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var ended = RunAsync(SagaDefinition.Named(_name).WithVersion(2).Step("pay", Pay, (_, _) => Task.FromResult("")));
        await paid.Task.WaitAsync(Patience);
        await host.Client.Sagas.CancelAsync(_name);
        Assert.Contains((await ended).History, entry => entry is { Outcome: "succeeded", Compensating: true });

        Task<string> Pay(SagaStepContext step, CancellationToken token)
        {
            paid.TrySetResult();
            throw new BreakerOpenException("ledger", DateTimeOffset.UtcNow.AddHours(1));
        }
    }

    [Fact]
    public async Task A_step_that_fails_after_a_breaker_has_refused_its_second_call_is_undone_itself()
    {
        Queue<Exception> ends = new([new BreakerOpenException("ledger", DateTimeOffset.UtcNow), new SagaStepFailedException("no")]);
        var saga = await RunAsync(SagaDefinition.Named(_name).Step("pay", (_, _) => throw ends.Dequeue(), (_, _) => Task.FromResult("")));
        Assert.Equal([("failed", false), ("succeeded", true)], saga.History.Select(entry => (entry.Outcome, entry.Compensating)));
    }

    [Fact]
    public async Task A_generated_default_stays_as_the_first_action_has_seen_it()
    {
        List<Guid> seen = [];
        await RunAsync(SagaDefinition.Named<Payment>(_name).Step("a", See, See).Step("b", See)
            .Step("c", (_, _, _) => throw new SagaStepFailedException("no")).Build());
        Assert.Equal([seen[0], seen[0], seen[0]], seen);

        Task<Payment> See(Payment payment, SagaStepContext step, CancellationToken token)
        {
            seen.Add(payment.Id);
            return Task.FromResult(payment);
        }
    }

    [Fact]
    public async Task A_generated_default_does_not_replace_the_change_of_a_parallel_step()
    {
        var definition = SagaDefinition.Named<Payment>(_name).Parallel(both => both
            .Step("a", (payment, _, _) => Task.FromResult(payment with { Id = Guid.AllBitsSet }))
            .Step("b", (payment, _, _) => Task.FromResult(payment)));
        Assert.Equal(Guid.AllBitsSet, definition.StateOf(await RunAsync(definition.Build())).Id);
    }

    [Fact]
    public async Task Keys_of_a_dictionary_may_differ_only_in_case()
    {
        var definition = Changing(cart => cart.Codes["AB"] = 3).With(saga => saga.WithMaxAttempts(1));
        var saga = await RunAsync(definition.Build(), """{"codes": {"aB": 1, "Ab": 2}}""");
        Assert.Equal([1, 2, 3], definition.StateOf(saga).Codes.Values);
    }

    [Fact]
    public void An_input_that_does_not_fit_a_field_is_refused() =>
        Assert.Contains("$.points", Changing(_ => { }).Build().ProblemWith("""{"points": "many"}"""));

    [Fact]
    public async Task Private_setters_fields_tuples_and_get_only_lists_are_kept()
    {
        var definition = Changing(cart => cart.Fill()).Step("again", (cart, _, _) => Task.FromResult(cart));
        var cart = definition.StateOf(await RunAsync(definition.Build()));
        Assert.Equal(("paid", 7, (1, 2), "bag tea"), (cart.Receipt, cart.Points, cart.Shelf, string.Join(' ', cart.Lines)));
    }

    [Fact]
    public async Task A_list_in_a_private_field_is_kept()
    {
        var definition = Changing(cart => cart.Remark("fragile"));
        Assert.Equal(["fragile"], definition.StateOf(await RunAsync(definition.Build())).Remarks);
    }

    [Fact]
    public async Task A_step_whose_change_cannot_be_read_back_fails_and_is_undone()
    {
        var saga = await RunAsync(Changing(cart => cart.Offers.Add(1)).Step("b", (cart, _, _) => Task.FromResult(cart)).Build());
        Assert.Equal([("failed", false), ("succeeded", true)], saga.History.Select(entry => (entry.Outcome, entry.Compensating)));
        Assert.Contains("$.Offers", saga.History[0].Error);
    }

    [Fact]
    public async Task An_enum_is_read_by_its_name_and_written_as_a_number()
    {
        var saga = await RunAsync(Changing(cart => cart.Day++).Build(), """{"day": "monday"}""");
        Assert.Equal("""{"day":2}"""u8.ToArray(), saga.Outputs[0].ToArray());
    }

    [Fact]
    public async Task A_change_that_is_too_large_fails_its_step_and_is_undone()
    {
        var saga = await RunAsync(Changing(cart => cart.Lines.Add(new string('x', 2 << 20))).Build());
        Assert.Equal([("failed", false), ("succeeded", true)], saga.History.Select(entry => (entry.Outcome, entry.Compensating)));
        Assert.Contains("max-bytes", saga.History[0].Error);
    }

    [Fact]
    public async Task Null_is_no_output() =>
        Assert.Equal(SagaStatus.Completed, (await RunAsync(Once((_, _) => Task.FromResult<string>(null!)))).Status);

    [Fact]
    public async Task The_history_has_the_inner_exception()
    {
        var saga = await RunAsync(Once((_, _) => throw new InvalidOperationException("See inside.", new IOException("disk full"))));
        Assert.Equal("See inside. (IOException: disk full)", saga.History[0].Error);
    }

    [Fact]
    public async Task A_step_that_blocks_its_thread_has_its_time_limit()
    {
        var release = new TaskCompletionSource();
        var saga = await RunAsync(Once(Block).WithStepTimeout(TimeSpan.FromMilliseconds(20)));
        release.SetResult();
        Assert.Contains("did not end within", saga.History[0].Error);

        Task<string> Block(SagaStepContext step, CancellationToken token) => Task.FromResult($"{release.Task.Wait(Patience / 2)}");
    }

    [Fact]
    public async Task An_infinite_time_is_no_limit()
    {
        var never = Timeout.InfiniteTimeSpan;
        var ended = RunAsync(
            Once((_, _) => Task.FromResult("")).Retrying(new() { Timeout = never }).WithStepTimeout(never).WaitForSignal("go", never));
        await host.WaitsAsync(_name, "signal");
        await host.Node.Sagas.Interventions.SignalAsync(_name, "go");
        Assert.Equal(SagaStatus.Completed, (await ended).Status);
    }

    [Fact]
    public async Task A_refusal_of_one_saga_does_not_open_the_breaker()
    {
        var breakers = host.Node.Breakers;
        var saga = await RunAsync(
            Once((_, token) => breakers.CallAsync<string>(_name, _ => throw new SagaStepFailedException("no"), token)));
        var breaker = breakers.Status().Single(each => each.Dependency == _name);
        Assert.Equal((SagaStatus.Compensated, "Closed", 0), (saga.Status, $"{breaker.State}", breaker.Active));
    }

    [Fact]
    public async Task The_leader_warns_while_it_lacks_the_definition_of_a_saga()
    {
        var start = new StartSaga(_name, _name, default, "{}"u8.ToArray(), ["a"]);
        (await host.Node.ExecuteAsync(SagaCommands.Start(DateTimeOffset.UtcNow, start), default)).EnsureSuccess();
        await host.UntilAsync(_name, _ => Warns());
        await host.Client.Sagas.SkipAsync(_name, "a");
        Assert.True((await host.UntilAsync(_name, _ => !Warns())).IsEnded);

        bool Warns() => host.Node.Replica.Status().Warnings.Any(text => text.Contains($"no definition '{_name}' of version 1"));
    }

    private SagaDefinition Once(SagaStepAction action) => SagaDefinition.Named(_name).Step("a", action).WithMaxAttempts(1);

    private SagaDefinition<Cart> Changing(Action<Cart> change) => SagaDefinition.Named<Cart>(_name).Step(
        "change",
        (cart, _, _) =>
        {
            change(cart);
            return Task.FromResult(cart);
        },
        (_, _, _) => Task.CompletedTask);

    private async Task<SagaState> RunAsync(SagaDefinition definition, string input = "{}")
    {
        host.Node.Sagas.Registry.Register(definition);
        (await host.Node.Sagas.StartAsync(_name, _name, input)).EnsureSuccess();
        return (await host.Node.Sagas.WhenEndedAsync(_name).WaitAsync(Patience))!;
    }

    private sealed record Payment
    {
        public Guid Id { get; init; } = Guid.NewGuid();
    }

    private record Means(string Owner);

    private sealed record Card(string Owner, string Number) : Means(Owner);

    private sealed class Cart
    {
        public int Points;

        private readonly List<string> _remarks = [];

        public string? Receipt { get; private set; }

        public (int Row, int Place) Shelf { get; set; }

        public Means? Means { get; set; }

        public DayOfWeek Day { get; set; }

        public Dictionary<string, int> Codes { get; set; } = [];

        public List<string> Lines { get; } = ["bag"];

        public List<IComparable> Offers { get; } = [];

        public IReadOnlyList<string> Remarks => _remarks;

        public void Remark(string text) => _remarks.Add(text);

        public void Fill()
        {
            (Receipt, Points, Shelf) = ("paid", 7, (1, 2));
            Lines.Add("tea");
        }
    }
}
