using ActorCluster.Core.ActorStores;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Tests.Events;
using Xunit;

namespace ActorCluster.Core.Tests.StateMachine;

public sealed class CommandRulesTests
{
    private readonly EventBus _bus = new();

    [Fact]
    public void Changes_of_persistent_actors_need_a_command_of_their_own()
    {
        var append = new AppendEvents("a", Write: 1, Writer: 1, First: 1, Last: 1, [new(1, [], new byte[1])]);
        var change = new ChangeActors("store", [append], default);

        var rejection = _bus.Try(new Put("k"u8.ToArray(), default), change).Rejection;

        Assert.Equal(RejectionReason.Invalid, rejection?.Reason);
        Assert.Contains("a command of their own", rejection?.Message);
        Assert.Null(_bus.Try(change).Rejection);
    }
}
