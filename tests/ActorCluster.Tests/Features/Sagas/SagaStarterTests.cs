using ActorCluster.Core.Events;
using ActorCluster.Core.Sagas;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas;
using ActorCluster.Sagas.HttpCalls;
using Google.Protobuf;
using Xunit;
using Failure = ActorCluster.Machine.Wire.Failure;

namespace ActorCluster.Tests.Sagas;

/// <summary>Sagas that are started together with other things, as one command.</summary>
public sealed class SagaStarterTests : PatientTestKit
{
    private const string Order = """{"name":"order","steps":[{"name":"pay","action":{"url":"http://h/{input.who}"}}]}""";

    private readonly FakeReplica _replica;
    private readonly SagaService _sagas;

    public SagaStarterTests()
    {
        _replica = new FakeReplica(Sys);
        _sagas = new(_replica, new SagaRegistry(new HttpSteps(new HttpClient(), NoGuard.Instance)), new Signals(), TimeProvider.System);
        _sagas.Registry.Register(SagaDefinition.Named("refund").Step("pay", (_, _) => Task.FromResult("")));
    }

    [Theory]
    [InlineData("order", Order, """{"who":"a"}""", "", null)]
    [InlineData("", Order, """{"who":"a"}""", "pay", null)]
    [InlineData("refund", "", "", "", null)]
    [InlineData("refund", Order, """{"who":"a"}""", "", "saga 's': its definition is 'order', and not 'refund'")]
    [InlineData("refund", "", "{}", "look", "saga 's': the steps of definition 'refund' are pay")]
    [InlineData("order", "", "{}", "", "there is no saga definition 'order' at this node; there are: refund")]
    [InlineData("order", Order, "{}", "pay", "saga 's' cannot be started by definition 'order': steps[0].action.url: there is no value for {input.who}")]
    [InlineData("refund", "", "{", "", "the input of saga 's' is not JSON, or is nested too deeply")]
    [InlineData("order", """{"name":"order"}""", "{}", "", "the definition of saga 's' is wrong: steps: a list with at least one step is needed")]
    public async Task What_a_command_starts_is_checked_first(string name, string json, string input, string steps, string? problem)
    {
        var answer = await ExecuteAsync("s", name, json, input, steps);
        Assert.Equal(problem, answer.Failure?.Message);
        Assert.Equal(problem is null ? 2 : 0, answer.Results.Count);
        Assert.Equal(problem is null ? 1 : 0, _replica.Ask<EventsResult>(new EventsQuery("t", Offset.First, 9, 999)).Last.Value);
        if (problem is null)
        {
            var saga = _replica.Ask<SagaQueryResult>(new SagaQuery("s")).Saga;
            Assert.Equal((json.Length == 0, "pay"), (saga.DefinitionJson.IsEmpty, Assert.Single(saga.Steps)));
        }
    }

    [Fact]
    public async Task The_same_id_is_the_same_saga_on_every_way()
    {
        Assert.Null((await _sagas.StartAsync("s", System.Text.Encoding.UTF8.GetBytes(Order), """{"who":"a","n":1}""")).Failure);
        Assert.Null((await ExecuteAsync("s", "order", $" {Order}", """{ "n": 1, "who": "a" }""", "")).Failure);
        Assert.Null((await ExecuteAsync("s", "order", "", """{ "n": 1, "who": "a" }""", "")).Failure);
        Assert.Equal(Failure.Types.Code.Conflict, (await ExecuteAsync("s", "order", Order, """{"who":"b"}""", "")).Failure.Code);
        Assert.Equal(Failure.Types.Code.Conflict, (await ExecuteAsync("s", "order", Order, """{"who":"a","n":1}""", "", isNew: true)).Failure.Code);
        Assert.Equal(2, _replica.Ask<EventsResult>(new EventsQuery("t", Offset.First, 9, 999)).Last.Value);
    }

    private Task<Answer> ExecuteAsync(string id, string name, string json, string input, string steps, bool isNew = false)
    {
        var start = new ActorCluster.Sagas.Wire.StartSaga
        {
            Id = id,
            Definition = name,
            DefinitionJson = ByteString.CopyFromUtf8(json),
            Input = ByteString.CopyFromUtf8(input),
            MustBeNew = isNew,
        };
        start.Steps.AddRange(steps.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        var publish = new ActorCluster.Events.Wire.Publish { Topic = "t", Events = { new ActorCluster.Events.Wire.NewEvent { Type = "x" } } };
        return _sagas.ExecuteAsync([new Operation { StartSaga = start }, new Operation { Publish = publish }]);
    }

    [Fact]
    public async Task A_repeated_start_finds_its_saga_when_the_definition_is_gone()
    {
        Assert.Null((await _sagas.StartAsync("s", "refund", "{}")).Failure);
        var registry = new SagaRegistry(new HttpSteps(new HttpClient(), NoGuard.Instance));
        var later = new SagaService(_replica, registry, new Signals(), TimeProvider.System);

        Assert.Null((await later.StartAsync("s", "refund", "{ }")).Failure);
        Assert.Equal(Failure.Types.Code.NotFound, (await later.StartAsync("s", "refund", "{")).Failure.Code);
        Assert.Equal(Failure.Types.Code.NotFound, (await later.StartAsync("other", "refund", "{}")).Failure.Code);
    }

    [Theory]
    [InlineData("http://u:s3cret@h/pay/{input.who}", "")]
    [InlineData("http://u:s3cret@h/pay/{input.who}", "..")]
    [InlineData("http://u:s3cret@{input.who}/pay", "a b")]
    [InlineData("http://u:a/s3cret@h/pay", "")]
    public async Task The_refusal_of_a_URL_leaves_out_its_password(string url, string who)
    {
        var answer = await ExecuteAsync("s", "order", Order.Replace("http://h/{input.who}", url), $$"""{"who":"{{who}}"}""", "");

        Assert.Contains("/pay", answer.Failure.Message);
        Assert.DoesNotContain("s3cret", answer.Failure.Message);
    }

    [Fact]
    public async Task The_refusal_of_an_unknown_definition_stays_short_among_many()
    {
        for (var i = 0; i < 500; i++)
        {
            _sagas.Registry.Register(SagaDefinition.Named($"definition-{i}").Step("pay", (_, _) => Task.FromResult("")));
        }

        Assert.InRange((await _sagas.StartAsync("s", "other", "{}")).Failure.Message.Length, 100, 1100);
    }
}
