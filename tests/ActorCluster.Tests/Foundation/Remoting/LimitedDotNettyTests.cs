using ActorCluster.Remoting;
using Akka.Actor;
using Akka.Actor.Dsl;
using Xunit;

namespace ActorCluster.Tests.Remoting;

/// <summary>Remoting itself would close a silent connection only after the test's timeout.</summary>
public sealed class LimitedDotNettyTests() : TransportTestKit($"""
    transport-class = "{typeof(LimitedDotNetty).FullName}, ActorCluster"
    connection-timeout = 10m
    """)
{
    [Fact]
    public async Task Of_too_many_connections_without_a_greeting_the_oldest_is_closed_and_a_nodes_stays()
    {
        var here = ((ExtendedActorSystem)Sys).Provider.DefaultAddress;
        Sys.ActorOf(dsl => dsl.ReceiveAny((message, context) => context.Sender.Tell(message)), "echo");
        using var other = ActorSystem.Create("other", Config(""));
        var echo = other.ActorSelection($"{here}/user/echo");
        Assert.Equal("before", await echo.Ask<string>("before", Patience));
        Sys.EventStream.Subscribe(TestActor, typeof(Akka.Remote.DisassociatedEvent));

        var silent = await Task.WhenAll(Enumerable.Range(0, OpenFiles.ForUngreeted + 1).Select(_ => ConnectPlainAsync(here)));

        await Task.WhenAny(silent.Select(socket => socket.ReceiveAsync(new byte[1]))).WaitAsync(Patience);
        Assert.Equal("after", await echo.Ask<string>("after", Patience));
        Assert.False(HasMessages);
        Array.ForEach(silent, socket => socket.Dispose());
    }
}
