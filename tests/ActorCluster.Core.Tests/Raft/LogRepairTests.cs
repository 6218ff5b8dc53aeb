using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Log;
using Xunit;
using static ActorCluster.Core.Raft.JournalEvent;

namespace ActorCluster.Core.Tests.Raft;

/// <summary>A log is written as the terms of its entries after the founding one: "223" has entries 2@2, 3@2 and 4@3.</summary>
public sealed class LogRepairTests
{
    private static readonly NodeId[] Names = [new("n1"), new("n2"), new("n3")];

    [Theory]
    [InlineData("222", 3, "22", "222")]
    [InlineData("222", 4, "2222", "222")]
    [InlineData("222", 4, "223", "223")]
    [InlineData("222", 4, "3", "3")]
    [InlineData("222", 4, "22", null)]
    [InlineData("24", 3, "2333", null)]
    public void A_member_gets_its_own_log_back_or_one_that_ends_no_earlier(string own, int lost, string peer, string? expected) =>
        Assert.Equal(expected, TermsOf(Repaired(StateOf(own), lost, StateOf(peer))));

    [Fact]
    public void One_of_two_voters_drops_an_entry_that_the_other_never_had() =>
        Assert.Equal("22", TermsOf(Repaired(StateOf("222", voters: 2), lost: 4, StateOf("22", voters: 2))));

    [Fact]
    public void The_vote_and_the_identity_stay_and_the_term_follows_the_log()
    {
        var own = StateOf("22");
        own.Apply(new HardStateChanged(new(new(3), Names[2])));
        own.Apply(new Started(Guid.AllBitsSet, new(1, 7)));

        var repaired = Repaired(own, lost: 3, StateOf("23"))!;

        Assert.Equal(own.HardState, repaired.HardState);
        Assert.Equal(own.KnownPeers.Events, repaired.KnownPeers.Events);
        Assert.Equal(new HardState(new(5), null), Repaired(own, lost: 3, StateOf("25"))!.HardState);
    }

    [Fact]
    public void A_peers_snapshot_replaces_the_entries_that_it_covers()
    {
        var peer = StateOf("222");
        peer.Apply(new Compacted(peer.Log.Last, peer.Log.Configuration, peer.HardState));

        var log = Repaired(StateOf("22222"), lost: 3, peer)!.Log;

        Assert.Equal("4@2 6@2", $"{log.Base} {log.Last}");
    }

    [Fact]
    public void A_repair_ends_although_the_peer_compacts_its_last_entry_between_any_two_questions()
    {
        var repair = new LogRepair(Names[0], Promises.Of(StateOf("222")));
        for (var length = 10; length < 100 && repair.Rebuild() is null; length += 10)
        {
            var peer = StateOf(new string('2', length));
            peer.Apply(new Compacted(peer.Log.IdAt(new(length)), peer.Log.Configuration, peer.HardState));
            repair.Add([.. repair.Missing.Select(id => (Names[1], LogOffer.Of(peer.Log, id)))]);
        }

        var events = repair.Rebuild();

        Assert.NotNull(events);
        Assert.Equal("10@2", $"{PersistedState.Of(events).Log.Last}");
    }

    private static string? TermsOf(PersistedState? state) =>
        state is null ? null : string.Concat(state.Log.Slice(new(2), state.Log.Last.Index).Select(entry => entry.Term));

    private static PersistedState StateOf(string terms, int voters = 3)
    {
        var state = PersistedState.Of(Bootstrap.Events(new Configuration(Names[..voters]), clusterId: 9));
        var entries = terms.Select((term, i) => new Entry(new(new(term - '0'), new(i + 2)), EntryKind.NoOp, default)).ToList();
        state.Apply(new HardStateChanged(new(entries[^1].Term, null)));
        state.Apply(new EntriesAppended(state.Log.Last, entries));
        return state;
    }

    private static PersistedState? Repaired(PersistedState own, int lost, PersistedState peer)
    {
        var repair = new LogRepair(Names[0], Promises.Of(own));
        foreach (var entry in own.Log.Slice(own.Log.First, own.Log.Last.Index).Where(entry => entry.Index.Value != lost))
        {
            repair.Add(new EntriesAppended(own.Log.IdAt(entry.Index.Previous), [entry]));
        }

        for (var round = 0; round < 5 && repair.Rebuild() is null; round++)
        {
            repair.Add([.. repair.Missing.Select(id => (Names[1], LogOffer.Decode(LogOffer.Of(peer.Log, id).Encode())))]);
        }

        return repair.Rebuild() is { } events ? PersistedState.Of(events) : null;
    }
}
