using Akka.Actor;
using Xunit;

namespace ActorCluster.Tests.Runtime;

public sealed class LogScopeTests
{
    [Fact]
    public async Task The_names_of_a_stopped_space_are_free_at_once()
    {
        using var system = ActorSystem.Create("scopes");

        // Many spaces keep the guardian busy, which frees the names.
        await Task.WhenAll(Enumerable.Range(0, 16).Select(space => Task.Run(async () =>
        {
            for (var life = 0; life < 200; life++)
            {
                var scope = LogScope.Begin(system, $"s{space}", new(1, 1, 1));
                Assert.Null(Record.Exception(() => scope.ActorOf(Props.Create<Idle>(), "raft")));
                scope.Stop();
                await scope.WhenStopped;
            }
        }))).WaitAsync(TimeSpan.FromMinutes(1));
    }

    private sealed class Idle : ReceiveActor;
}
