using ActorCluster.Core.Sagas;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas;
using ActorCluster.Sagas.Starting;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.Tests.Sagas.Typed;

[Collection(nameof(SagaHost))]
public sealed class InitialStateTests(SagaHost host)
{
    private const string Input = """{"Total": 5, "lines": [{"sku": "tea"}]}""";

    private static readonly AsyncLocal<string> Tenant = new();

    private readonly string _name = Guid.NewGuid().ToString("N");
    private readonly List<Payment> _seen = [];

    private ClusterNode Node => host.Node;

    private SagaDefinition<Payment> Failing => SagaDefinition.Named<Payment>(_name)
        .Step("pay", ChargeAsync, See).Retrying(new() { MaxAttempts = 2, Backoff = (TimeSpan.Zero, TimeSpan.Zero) });

    [Theory]
    [InlineData("node")]
    [InlineData("command")]
    [InlineData("child")]
    [InlineData("earlier release")]
    public async Task All_attempts_and_the_compensation_see_the_same_generated_values(string route)
    {
        Node.Sagas.Registry.Register(Failing.Build());
        Node.Sagas.Registry.Register(SagaDefinition.Named($"{_name}-parent").Child("c", _name));
        var command = CommandBytes.Of(new Operation
        {
            StartSaga = new() { Id = _name, Definition = _name, Input = ByteString.CopyFromUtf8(Input), Steps = { "pay" } },
        });
        for (var repetition = 0; repetition < 2; repetition++)
        {
            var answer = await (route switch
            {
                "node" => Node.Sagas.StartAsync(_name, _name, Input),
                "child" => Node.Sagas.StartAsync(_name, $"{_name}-parent", Input),
                "command" => Node.ExecuteAsync(command, default),
                _ => Node.Replica.Log.ExecuteAsync(command, default),
            });
            answer.EnsureSuccess();
            await Node.EndAsync(_name);
        }

        var saga = await Node.EndAsync(route == "child" ? $"{_name}:c" : _name);
        Assert.Equal(Enumerable.Repeat(Generated(Failing.StateOf(saga)), 3), _seen.Select(Generated));
        Assert.Equal(Input, System.Text.Encoding.UTF8.GetString(saga.Input.Span));
        Assert.Equal(route == "earlier release" ? 4 : 3, saga.History.Count);
    }

    [Fact]
    public async Task A_default_that_depends_on_its_surroundings_is_that_of_the_start()
    {
        Tenant.Value = "north";
        var saga = await Node.RunAsync(Failing.Build(), Input);
        Tenant.Value = "south";
        Assert.Equal("north", Failing.StateOf(saga).Owner);
    }

    [Fact]
    public async Task A_saga_like_an_earlier_one_generates_its_own_values()
    {
        await Node.RunAsync(Failing.Build(), Input);
        (await Node.Sagas.StartLikeAsync($"{_name}-2", _name)).EnsureSuccess();
        await Node.EndAsync($"{_name}-2");
        Assert.Equal(2, _seen.DistinctBy(Generated).Count());
    }

    [Fact]
    public async Task The_key_of_an_event_has_the_value_that_the_steps_see()
    {
        var saga = await Node.RunAsync(
            SagaDefinition.Named<Payment>(_name).Step("ask", AskAsync)
                .WaitForEvent("paid", _name, "paid", payment => $"{payment.Id}", TimeSpan.Zero).Build(),
            Input);
        Assert.Equal(SagaStatus.Completed, saga.Status);

        async Task<Payment> AskAsync(Payment payment, SagaStepContext step, CancellationToken token)
        {
            await Node.PublishAsync(_name, "paid", $"{payment.Id}", "1");
            return payment;
        }
    }

    [Fact]
    public async Task A_new_input_keeps_generated_values_and_replaces_other_defaults()
    {
        var definition = SagaDefinition.Named<Payment>(_name).WaitForSignal("go").Step("a", See).Step("b", See);
        await Node.BeginAsync(definition.Build(), Input);
        var before = definition.StateOf(await Node.UntilAsync(_name, saga => saga.History.Count > 0));

        const string input = """{"total":7,"lines":[{"sku":"tea"},{"sku":"jam"}]}""";
        (await Node.Sagas.Interventions.MendAsync(_name, new() { Input = input })).EnsureSuccess();
        (await Node.Sagas.Interventions.SignalAsync(_name, "go")).EnsureSuccess();

        var after = definition.StateOf(await Node.EndAsync(_name));
        Assert.Equal((before.Id, before.Lines[0], 7), (after.Id, after.Lines[0], after.Due));
        Assert.Equal([after.Lines[1], after.Lines[1]], _seen.Select(payment => payment.Lines[1]));
    }

    [Fact]
    public async Task A_saga_that_an_earlier_release_has_started_without_a_baseline_keeps_its_generated_values()
    {
        var definition = Failing.With(saga => saga.PublishingTo(_name)).Build();
        Node.Sagas.Registry.Register(definition);
        var (start, _) = SagaStarter.Prepare(_name, definition, System.Text.Encoding.UTF8.GetBytes(Input), null);
        var command = SagaCommands.Start(DateTimeOffset.UtcNow, start with { Baseline = default });
        (await Node.Replica.ExecuteAsync(command, default)).EnsureSuccess();
        await Node.EndAsync(_name);
        Assert.Single(_seen.DistinctBy(Generated));
    }

    private static (Guid, Guid, Guid, Guid) Generated(Payment payment) => (payment.Id, payment.Receipt, payment.Nonce, payment.Lines[0].Id);

    private Task<Payment> See(Payment payment, SagaStepContext step, CancellationToken token)
    {
        _seen.Add(payment);
        return Task.FromResult(payment);
    }

    private async Task<Payment> ChargeAsync(Payment payment, SagaStepContext step, CancellationToken token)
    {
        await See(payment, step, token);
        throw new TimeoutException();
    }

    private sealed record Line(string Sku)
    {
        public Guid Id { get; init; } = Guid.NewGuid();
    }

    private sealed record Payment(int Total, List<Line> Lines)
    {
        public Guid Id { get; init; } = Guid.NewGuid();

        public Guid Receipt { get; private set; } = Guid.NewGuid();

        public Guid Nonce { get; } = Guid.NewGuid();

        public string? Owner { get; init; } = Tenant.Value;

        public int Due { get; init; } = Total;
    }
}
