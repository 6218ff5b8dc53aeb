using System.Net;
using System.Net.Sockets;
using ActorCluster.Remoting;
using Akka.Actor;
using Xunit;

namespace ActorCluster.Tests.Remoting;

public sealed class WrongAddressesTests
{
    private static readonly Address Peer = new("tcp", "shop", "n2", 4053);
    private static readonly IPAddress Stale = IPAddress.Parse("10.0.0.3");

    [Fact]
    public void Addresses_at_which_TLS_fails_take_turns()
    {
        var clock = new HandClock();
        var wrong = new WrongAddresses(clock, _ => false);
        wrong.NoteFailedTls(Peer, Stale);
        Assert.Equal([IPAddress.Loopback, Stale], wrong.Without(Peer, [Stale, IPAddress.Loopback]));

        clock.HighResMonotonicClock += TimeSpan.FromSeconds(1);
        wrong.NoteFailedTls(Peer, IPAddress.Loopback);
        Assert.Equal([Stale, IPAddress.Loopback], wrong.Without(Peer, [IPAddress.Loopback, Stale]));
    }

    [Theory]
    [InlineData(false, 9)]
    [InlineData(true, 299)]
    public void An_address_is_passed_over_for_longer_while_the_other_member_is_connected(bool isConnected, int within)
    {
        var clock = new HandClock();
        var wrong = new WrongAddresses(clock, place => isConnected && place.Equals(new IPEndPoint(Stale, 4053)));
        wrong.Note(Peer, Stale);

        clock.HighResMonotonicClock += TimeSpan.FromSeconds(within);
        Assert.Throws<SocketException>(() => wrong.Without(Peer, [Stale]));
        Assert.Equal([IPAddress.Loopback], wrong.Without(Peer, [Stale, IPAddress.Loopback]));
        Assert.Equal([Stale], wrong.Without(Peer.WithHost("n3"), [Stale]));

        clock.HighResMonotonicClock += TimeSpan.FromSeconds(1);
        Assert.Equal([Stale], wrong.Without(Peer, [Stale]));
    }
}
