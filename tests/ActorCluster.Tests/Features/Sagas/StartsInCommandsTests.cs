using ActorCluster.Core.Sagas;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.Tests.Sagas;

[Collection(nameof(SagaHost))]
public sealed class StartsInCommandsTests(SagaHost host)
{
    private static readonly SagaStepAction Nothing = (_, _) => Task.FromResult("");

    private readonly string _name = Guid.NewGuid().ToString("N");

    [Theory]
    [InlineData]
    [InlineData("pay", "ship")]
    public async Task A_start_gets_the_pivot_and_the_limit_of_its_definition_and_can_be_repeated(params string[] steps)
    {
        host.Node.Sagas.Registry.Register(SagaDefinition.Named(_name).WithLimit(3)
            .Step("pay", Nothing, Nothing).AsPivot().Step("ship", (_, _) => throw new SagaStepFailedException("no")));
        (await StartAsync("{}", steps)).EnsureSuccess();

        var saga = await EndAsync();
        Assert.Equal((SagaStatus.Stuck, 3), (saga.Status, saga.Flow?.Plan.Limit));
        Assert.Null((await StartAsync("{}", steps)).Failure);
    }

    [Theory]
    [InlineData("old", 1)]
    [InlineData("new", 2)]
    public async Task The_steps_of_a_start_choose_its_version(string step, int version)
    {
        host.Node.Sagas.Registry.Register(SagaDefinition.Named(_name).Step("old", Nothing));
        host.Node.Sagas.Registry.Register(SagaDefinition.Named(_name).WithVersion(2).Step("new", Nothing));
        (await StartAsync("{}", step)).EnsureSuccess();
        Assert.Equal(version, (await EndAsync()).Version);
    }

    [Fact]
    public async Task An_input_of_another_type_is_refused()
    {
        host.Node.Sagas.Registry.Register(
            SagaDefinition.Named<TypedSagaTests.Trip>(_name).Step("a", (trip, _, _) => Task.FromResult(trip)).Build());
        Assert.Contains("the input is no Trip", (await StartAsync("""{"room": "large"}""", "a")).Failure?.Message);
    }

    private Task<Answer> StartAsync(string input, params string[] steps) => host.Node.ExecuteAsync(
        CommandBytes.Of(new Operation
        {
            StartSaga = new() { Id = _name, Definition = _name, Input = ByteString.CopyFromUtf8(input), Steps = { steps } },
        }),
        default);

    private async Task<SagaState> EndAsync() => (await host.Node.Sagas.WhenEndedAsync(_name).WaitAsync(SagaHost.Patience))!;
}
