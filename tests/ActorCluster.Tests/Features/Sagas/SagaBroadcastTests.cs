using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Sagas;
using ActorCluster.Tests.Sagas.Simulation;
using Xunit;

namespace ActorCluster.Tests.Sagas;

/// <summary>One event that many sagas wait for.</summary>
public class SagaBroadcastTests
{
    private readonly ReplicatedState _state = new();

    private IReadOnlyList<SagaState> Sagas => ((SagasQueryResult)_state.Ask(new SagasQuery(null, int.MaxValue)).Result!).Sagas;

    [Theory, Long]
    [InlineData(64, 1 << 20)]
    [InlineData(65_537, 1 << 10)]
    public void All_sagas_receive_an_event_within_the_limit(int listeners, int bytes)
    {
        Listen(listeners);
        Publish(bytes);
        Assert.Equal(Enumerable.Repeat(bytes, listeners), Sagas.Select(saga => saga.Flow!.MessageOf(0)!.Data.Length));
    }

    [Fact]
    public void An_event_beyond_the_limit_is_noted_once_and_a_smaller_one_still_arrives()
    {
        Listen(65);
        Publish(1 << 20);
        Publish(1 << 20);
        Assert.InRange(SimulatedLog.Snapshot(_state).Length, 2 << 20, 3 << 20);
        Publish(7);
        Assert.All(Sagas, saga =>
        {
            Assert.Equal(["missed", "received"], saga.History.Select(entry => entry.Outcome));
            Assert.StartsWith("an event of 1048576 bytes is too large for 65 sagas", saga.History[0].Error);
            Assert.Equal(7, saga.Flow!.MessageOf(0)!.Data.Length);
        });
    }

    private void Listen(int listeners)
    {
        var plan = new SagaPlan { Subscriptions = [new(0, "prices", "fixed", "today")] };
        for (var i = 0; i < listeners; i++)
        {
            Apply(new StartSaga($"s{i}", "order", default, default, ["price"]) { Plan = plan });
        }
    }

    private void Publish(int bytes) => Apply(new Publish("prices", [new NewEvent("fixed", "today", new byte[bytes])]));

    private void Apply(Operation operation) =>
        Assert.Null(_state.Apply(new EntryId(new Term(1), _state.Applied.Index.Next), new Command(1, [operation])).Rejection);
}
