using ActorCluster.Hosting.Testing;
using Xunit;

namespace ActorCluster.Tests.Testing;

public sealed class PeriodicLoopTests
{
    [Fact]
    public void A_timer_of_an_unknown_runtime_is_refused_with_its_version() =>
        Assert.Contains($".NET {Environment.Version}", Assert.Throws<NotSupportedException>(() => new PeriodicLoop(new object())).Message);
}
