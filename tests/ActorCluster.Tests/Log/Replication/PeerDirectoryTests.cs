using ActorCluster.Core.Raft;
using ActorCluster.Replication.Peers;
using Akka.Actor;
using Xunit;
using static ActorCluster.Tests.Replication.Given;

namespace ActorCluster.Tests.Replication;

public sealed class PeerDirectoryTests
{
    [Fact]
    public void A_peer_that_gossip_has_found_before_the_journal_is_read_stays_there()
    {
        var peers = new PeerDirectory(Given.Settings(N1, N2), (_, _) => ActorRefs.Nobody);
        var found = peers.AddressOf(N2)!;
        peers.Found(N2, found);
        peers.Follow(new([new MemberInfo(N1, 1, "a:1"), new MemberInfo(N2, 2, "outdated:1")]));
        Assert.Equal(found, peers.AddressOf(N2));
    }

    [Theory]
    [InlineData("b", "a")]
    [InlineData("c", "c")]
    public void A_displaced_member_is_sought_at_the_freed_address_unless_it_was_found_elsewhere(string found, string sought)
    {
        var peers = new PeerDirectory(Given.Settings(N1, N2), (_, _) => ActorRefs.Nobody);
        peers.Follow(At("a:1", "b:1"));
        peers.Found(N2, peers.AddressOf(N2)!.WithHost(found));

        peers.Follow(At("b:1", "a:1"));
        Assert.Equal(sought, peers.AddressOf(N2)!.Host);

        peers.Follow(At("b:1", "d:1"));
        Assert.Equal("d", peers.AddressOf(N2)!.Host);

        static Configuration At(string first, string second) => new([new MemberInfo(N1, 1, first), new MemberInfo(N2, 2, second)]);
    }
}
