using ActorCluster.Workflows.Waits;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

public sealed class HeldConditionTests
{
    [Fact]
    public void A_worker_drops_its_oldest_conditions_beyond_64_MiB()
    {
        var held = new HeldConditions();

        for (var ticket = 1; ticket <= 100; ticket++)
        {
            held.Put(new(ticket, StateCondition.Of<Shelf>("tea", static _ => false), Bytes: 1 << 20));
        }

        Assert.Equal(64 << 20, held.Bytes);
        Assert.Null(held.Take(36));
        Assert.NotNull(held.Take(37));
    }
}
