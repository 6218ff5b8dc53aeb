using ActorCluster.Settings;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Event;
using Akka.Remote;
using Xunit;

namespace ActorCluster.Tests.Remoting;

/// <summary>Actor systems that speak through <see cref="ActorCluster.Remoting.TcpTransport"/>.</summary>
public sealed class RemotingTests() : TransportTestKit("maximum-frame-size = 64000b")
{
    [Theory]
    [InlineData("127.0.0.1", "127.0.0.1")]
    [InlineData("localhost", "localhost")]
    [InlineData("::1", "[::1]")]
    public async Task Two_systems_talk_at(string hostname, string host)
    {
        using var other = ActorSystem.Create("other", Config($"hostname = \"{hostname}\""));
        var address = Echo(other);

        Assert.Equal($"akka.tcp://other@{host}:{address.Port}", address.ToString());
        Assert.Equal(address, MemberAddress.Of("akka.tcp", "other", new HostPort(hostname, address.Port!.Value)));
        Assert.Equal("hello", await AskAsync(address, "hello"));
        await other.Terminate();
    }

    [Fact]
    public async Task A_system_is_known_by_its_public_address()
    {
        using var other = ActorSystem.Create("other", Config("""public-hostname = "localhost", hostname = "127.0.0.1" """));

        Assert.Equal("hello", await AskAsync(Echo(other), "hello"));
        Assert.Equal("localhost", ((ExtendedActorSystem)other).Provider.DefaultAddress.Host);
        await other.Terminate();
    }

    /// <summary>Remoting would file the other system's ID under the wrong address, and later quarantine it.</summary>
    [Fact]
    public async Task A_name_that_leads_to_another_system_gives_no_connection()
    {
        using var other = ActorSystem.Create("other", Config("""public-hostname = "n1.invalid", hostname = "127.0.0.1" """));
        await EventFilter.Warning(contains: "where n1.invalid:").ExpectAsync(1, Patience, () =>
        {
            Sys.ActorSelection($"{Echo(other).WithHost("localhost")}/user/echo").Tell("hello");
            return Task.CompletedTask;
        });
        await other.Terminate();
    }

    [Fact]
    public async Task A_message_over_the_limit_is_refused_with_its_size_and_the_next_one_arrives()
    {
        using var other = ActorSystem.Create("other", Config(""));
        var address = Echo(other);
        var largest = new string('a', 60_000);
        Assert.Equal(largest, await AskAsync(address, largest));

        await EventFilter.Error(contains: "Transient association error").ExpectOneAsync(
            () =>
            {
                Sys.ActorSelection($"{address}/user/echo").Tell(new string('a', 64_000));
                return Task.CompletedTask;
            });

        Assert.Equal("next", await AskAsync(address, "next"));
        await other.Terminate();
    }

    [Fact]
    public async Task A_system_that_stops_delivers_what_it_has_sent()
    {
        using var other = ActorSystem.Create("other", Config(""));
        var here = ((ExtendedActorSystem)Sys).Provider.DefaultAddress;
        var target = await other.ActorSelection(TestActor.Path.ToStringWithAddress(here)).ResolveOne(Patience);
        for (var i = 0; i < 5_000; i++)
        {
            target.Tell(i);
        }

        await other.Terminate();

        for (var i = 0; i < 5_000; i++)
        {
            await ExpectMsgAsync(i, Patience);
        }
    }

    [Fact]
    public async Task A_system_that_stops_is_no_failure_to_the_others()
    {
        using var other = ActorSystem.Create("other", Config(""));
        Assert.Equal("hello", await AskAsync(Echo(other), "hello"));
        Sys.EventStream.Subscribe(TestActor, typeof(Warning));
        Sys.EventStream.Subscribe(TestActor, typeof(DisassociatedEvent));

        await other.Terminate();

        await ExpectMsgAsync<DisassociatedEvent>(Patience);
    }

    [Fact]
    public async Task A_system_that_comes_back_at_its_address_is_reached_within_an_election()
    {
        var first = ActorSystem.Create("other", Config(""));
        var address = Echo(first);
        Assert.Equal("hello", await AskAsync(address, "hello"));
        await first.Terminate();
        // It is missed: what is sent to it gets no answer.
        await Assert.ThrowsAsync<AskTimeoutException>(() => AskAsync(address, "nobody", TimeSpan.FromSeconds(1)));

        using var second = ActorSystem.Create("other", Config($"port = {address.Port}"));
        Echo(second);
        var echo = Sys.ActorSelection($"{address}/user/echo");
        await AwaitConditionAsync(
            () =>
            {
                echo.Tell("back", TestActor);
                return Task.FromResult(HasMessages);
            },
            Patience,
            TimeSpan.FromMilliseconds(20));

        Assert.InRange(Sys.Settings.Config.GetTimeSpan("akka.remote.retry-gate-closed-for").TotalMilliseconds, 1, 300);
        await second.Terminate();
    }

    /// <summary>
    /// While this system still tries to connect to a process that was killed, the next one at that address speaks first. The connection that
    /// is made all the same must not take the place of the one that is used.
    /// </summary>
    [Fact]
    public async Task A_system_that_was_killed_and_speaks_first_when_it_is_back_is_answered()
    {
        using var door = new Door();
        var (before, after) = (Door.FreePort(), Door.FreePort());
        using var first = ActorSystem.Create("other", Config($"port = {before}, public-port = {door.Port}"));
        door.Open(before);
        var address = Echo(first);
        Assert.Equal("hello", await AskAsync(address, "hello"));
        door.Shut();

        // It goes on trying to connect.
        var echo = Sys.ActorSelection($"{address}/user/echo");
        using var asking = new Timer(_ => echo.Tell("are you there?", TestActor), null, TimeSpan.Zero, TimeSpan.FromMilliseconds(20));
        await Assert.ThrowsAsync<AskTimeoutException>(() => AskAsync(address, "nobody", TimeSpan.FromSeconds(1)));

        using var second = ActorSystem.Create("other", Config($"port = {after}, public-port = {door.Port}"));
        Echo(second);
        var here = ((ExtendedActorSystem)Sys).Provider.DefaultAddress;
        second.ActorSelection(TestActor.Path.ToStringWithAddress(here)).Tell("I am back");
        await FishForMessageAsync<string>(message => message == "I am back", Patience);
        second.EventStream.Subscribe(TestActor, typeof(AssociatedEvent));
        door.Open(after);
        await FishForMessageAsync<AssociatedEvent>(made => made.IsInbound, Patience);

        Assert.Equal("again", await AskAsync(address, "again"));
    }

    [Fact]
    public async Task A_system_is_reached_after_one_at_its_address_has_called_and_died_unreached()
    {
        using var door = new Door();
        using var brief = ActorSystem.Create("other", Config($"public-port = {door.Port}"));
        var echo = Sys.ActorSelection($"{Echo(brief)}/user/echo");
        await Assert.ThrowsAsync<AskTimeoutException>(() => echo.Ask<string>("nobody", TimeSpan.FromMilliseconds(200)));
        await CallAsync(brief);
        await brief.Terminate();

        var port = Door.FreePort();
        using var next = ActorSystem.Create("other", Config($"port = {port}, public-port = {door.Port}"));
        var address = Echo(next);
        door.Open(port);

        await AwaitAssertAsync(async () => Assert.Equal("hello", await AskAsync(address, "hello", TimeSpan.FromSeconds(1))), Patience);
    }

    /// <summary>For example, the call has waited in the backlog of a process that was paused.</summary>
    [Fact]
    public async Task A_late_call_of_an_earlier_system_does_not_shut_out_the_one_that_answers()
    {
        using var present = ActorSystem.Create("other", Config(""));
        var address = Echo(present);
        present.ActorOf(dsl => dsl.ReceiveAny((message, _) => TestActor.Tell(message)), "silent");
        Sys.ActorSelection($"{address}/user/silent").Tell("reached");
        await ExpectMsgAsync("reached", Patience);

        using var earlier = ActorSystem.Create("other", Config($"public-port = {address.Port}"));
        await CallAsync(earlier);
        await earlier.Terminate();

        await AwaitAssertAsync(async () => Assert.Equal("hello", await AskAsync(address, "hello", TimeSpan.FromSeconds(1))), Patience);
    }

    [Fact]
    public void Remoting_takes_years_of_silence_to_quarantine_a_peer() =>
        Assert.InRange(new RemoteSettings(Sys.Settings.Config).QuarantineSilentSystemTimeout.TotalDays, 3000, 4000);

    /// <summary>Returns when this system has taken or refused the connection.</summary>
    private async Task CallAsync(ActorSystem caller)
    {
        var probe = CreateTestProbe();
        caller.EventStream.Subscribe(probe, typeof(AssociationEvent));
        caller.ActorSelection($"{((ExtendedActorSystem)Sys).Provider.DefaultAddress}/user/nobody").Tell("hello");
        await probe.ExpectMsgAsync<AssociationEvent>(Patience);
    }

    private static Address Echo(ActorSystem system)
    {
        system.ActorOf(dsl => dsl.ReceiveAny((message, context) => context.Sender.Tell(message)), "echo");
        return ((ExtendedActorSystem)system).Provider.DefaultAddress;
    }

    private Task<string> AskAsync(Address address, string message, TimeSpan? patience = null) =>
        Sys.ActorSelection($"{address}/user/echo").Ask<string>(message, patience ?? Patience);
}
