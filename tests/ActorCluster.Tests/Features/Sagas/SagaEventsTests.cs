using ActorCluster.Core.Sagas;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas;
using ActorCluster.Sagas.HttpCalls;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.Tests.Sagas;

/// <summary>Each start and each end of a saga publishes exactly one event.</summary>
[Collection(nameof(SagaHost))]
public sealed class SagaEventsTests(SagaHost host)
{
    private static readonly SagaStepAction Nothing = (_, _) => Task.FromResult("");
    private static readonly SagaStepAction Fail = (_, _) => throw new SagaStepFailedException("no");

    private readonly string _name = Guid.NewGuid().ToString("N");

    private SagaDefinition Definition => SagaDefinition.Named(_name).PublishingTo(_name).Step("a", Nothing);

    [Theory]
    [InlineData("operations")]
    [InlineData("bytes")]
    [InlineData("bytes with steps")]
    [InlineData("bytes with steps and a plan")]
    public async Task A_command_announces_its_new_sagas_and_has_one_result_for_each_operation(string route)
    {
        host.Node.Sagas.Registry.Register(Definition);
        string[] ids = [$"{_name}-1", $"{_name}-2"];
        foreach (var count in new[] { 1, 2, 2 })
        {
            var starts = ids.Take(count).Select(id => Start(id)).ToArray();
            foreach (var start in starts.Where(_ => route.Contains("steps", StringComparison.Ordinal)))
            {
                start.StartSaga.Steps.Add("a");
                start.StartSaga.Plan = route.EndsWith("plan", StringComparison.Ordinal) ? new() { Version = 1, Limit = 5 } : null;
            }

            var answer = await (route == "operations"
                ? host.Node.Sagas.ExecuteAsync(starts)
                : host.Node.ExecuteAsync(CommandBytes.Of(starts), default));
            Assert.Equal(ids.Take(count), answer.Results.Select(result => result.SagaStarted.Id));
        }

        await AssertEventsAsync(ids[0], "saga.started", "saga.completed");
        await AssertEventsAsync(ids[1], "saga.started", "saga.completed");
    }

    [Fact]
    public async Task A_command_with_a_message_ID_and_an_announced_saga_can_be_repeated()
    {
        host.Node.Sagas.Registry.Register(Definition);
        var placed = new ActorCluster.Events.Wire.NewEvent { Type = "placed", Key = _name, MessageId = "m" };
        Operation[] command = [Start(_name), new() { Publish = new() { Topic = _name, Events = { placed } } }];
        (await host.Node.Sagas.ExecuteAsync(command)).EnsureSuccess();
        (await host.Node.Sagas.ExecuteAsync(command)).EnsureSuccess();
        await AssertEventsAsync(_name, "placed", "saga.started", "saga.completed");
    }

    [Fact]
    public async Task An_input_that_fits_a_command_only_once_is_left_out_of_the_event()
    {
        host.Node.Sagas.Registry.Register(Definition);
        (await host.Node.Sagas.ExecuteAsync([Start(_name, $"\"{new string('x', 1 << 20)}\"")])).EnsureSuccess();
        await AssertEventsAsync(_name, "saga.started", "saga.completed");
    }

    [Fact]
    public async Task A_command_that_announces_its_saga_itself_gets_no_second_event()
    {
        host.Node.Sagas.Registry.Register(Definition);
        var own = new ActorCluster.Events.Wire.NewEvent { Type = "saga.started", Key = _name };
        (await host.Node.Sagas.ExecuteAsync([Start(_name), new() { Publish = new() { Topic = _name, Events = { own } } }])).EnsureSuccess();
        await AssertEventsAsync(_name, "saga.started", "saga.completed");
    }

    [Fact]
    public async Task A_saga_that_stays_stuck_does_not_say_so_again()
    {
        await host.Node.RunAsync(Definition.AsPivot().Parallel(both => both.Step("b", Fail).Step("c", Fail)));
        (await host.Node.Sagas.Interventions.SkipAsync(_name, "b")).EnsureSuccess();
        (await host.Node.Sagas.Interventions.SkipAsync(_name, "c")).EnsureSuccess();
        await AssertEventsAsync(_name, "saga.started", "saga.stuck", "saga.completed");
    }

    [Fact]
    public async Task A_node_without_the_definition_publishes_the_end()
    {
        Assert.Equal(SagaStatus.Stuck, (await host.Node.RunAsync(Definition.AsPivot().Step("b", Fail))).Status);
        var empty = new SagaRegistry(new HttpSteps(new HttpClient(), NoGuard.Instance));
        var interventions = new SagaInterventions(host.Node.Replica, empty, TimeProvider.System);
        (await interventions.SkipAsync(_name, "b", "", null, default)).EnsureSuccess();
        await AssertEventsAsync(_name, "saga.started", "saga.stuck", "saga.completed");
    }

    private Operation Start(string id, string input = "{}") =>
        new() { StartSaga = new() { Id = id, Definition = _name, Input = ByteString.CopyFromUtf8(input) } };

    private async Task AssertEventsAsync(string id, params string[] types)
    {
        await host.Node.EndAsync(id);
        Assert.Equal(types, await host.Node.EventTypesAsync(_name, id));
    }
}
