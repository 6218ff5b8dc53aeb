using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Replication;
using ActorCluster.Replication.Persistence;
using ActorCluster.Replication.Roles;
using Xunit;
using static ActorCluster.Core.Raft.JournalEvent;

namespace ActorCluster.Tests.Replication;

/// <summary>What the journal is told to write, in which order it may be said, and what it may forget.</summary>
public sealed class JournalWritesTests
{
    [Fact]
    public void What_promises_waits_for_the_disk_and_everything_before_it()
    {
        NodeId[] members = [Given.N1, Given.N2, Given.N3];
        var role = Core.Raft.Raft.Start(Given.N1, Given.Bootstrapped(members), null, Given.Settings(members).Raft.Options, seed: 1);
        var gate = new PersistGate(role.Disk);

        // Both writes end with the same entry. The repeated request needs no write of its own.
        var (first, second, repeated) = (Vote(term: 3), Vote(term: 4), Vote(term: 4));
        Assert.Null(gate.Release());

        role.Step(new Input.Persisted(Assert.Single(role.Disk.PendingThrough(1))));
        Assert.Same(first, gate.Release());
        Assert.Null(gate.Release());
        Assert.Empty(role.Disk.PendingThrough(1));

        role.Step(new Input.Persisted(Assert.Single(role.Disk.PendingThrough(2))));
        Assert.Same(second, gate.Release());
        Assert.Same(repeated, gate.Release());
        Assert.Same(Vote(term: 4), gate.Release());

        IReadOnlyList<Envelope> Vote(long term)
        {
            var output = role.Step(new Input.Received(Given.N2, new VoteRequest(new Term(term), Id(1, 1))));
            role = output.Next;
            gate.Hold(output.SendAfterPersist);
            return output.SendAfterPersist;
        }
    }

    [Fact]
    public void Events_of_the_journal_may_go_that_stand_before_a_compaction_and_before_what_its_base_leaves()
    {
        var (at, state) = (new Configuration([new NodeId("n1")]), new HardState(new Term(1), null));
        var rows = new JournalRows(maxStep: 3, maxStepBytes: 1000);
        rows.Written(1, new HardStateChanged(state));
        for (var i = 2; i <= 6; i++)
        {
            rows.Written(i, new EntriesAppended(Id(1, i - 2), [Entry(1, i - 1)]));
        }

        Assert.Null(rows.NextStep());
        rows.Written(7, new Compacted(Id(1, 3), at, state));

        // 1 to 4 hold entries 1 to 3; in steps of three.
        Assert.Equal(3, rows.NextStep());
        Assert.Equal(4, rows.NextStep());
        Assert.Null(rows.NextStep());
        rows.Written(8, new Compacted(Id(1, 5), at, state));
        Assert.Equal(7, rows.NextStep());
        Assert.Null(rows.NextStep());
    }

    [Fact]
    public void Writes_that_follow_each_other_become_one_event_under_the_last_hard_state()
    {
        var merged = JournalMerge.Of(
        [
            new JournalAppend(1, [new EntriesAppended(Id(1, 4), [Entry(1, 5), Entry(1, 6)])]),
            new JournalAppend(2, [new HardStateChanged(new HardState(new Term(3), null))]),
            new JournalAppend(3, [new EntriesAppended(Id(1, 6), [Entry(3, 7)])]),
            new JournalAppend(4, [new EntriesAppended(Id(1, 5), [Entry(4, 6)])]),
        ]);

        Assert.Equal(new Term(3), Assert.IsType<HardStateChanged>(merged[0]).State.Term);
        Assert.Equal([Id(1, 5), Id(1, 6), Id(3, 7)], Assert.IsType<EntriesAppended>(merged[1]).Entries.Select(entry => entry.Id));
        Assert.Equal([Id(4, 6)], Assert.IsType<EntriesAppended>(merged[2]).Entries.Select(entry => entry.Id));
        Assert.Equal(3, merged.Count);
    }

    [Fact]
    public void A_compaction_in_a_merged_write_says_the_hard_state_that_stands_before_it()
    {
        var (configuration, old) = (new Configuration([new NodeId("n1")]), new HardState(new Term(2), null));
        var merged = JournalMerge.Of(
        [
            new JournalAppend(1, [new EntriesAppended(Id(2, 4), [Entry(2, 5)])]),
            new JournalAppend(2, [new Compacted(Id(2, 4), configuration, old)]),
            new JournalAppend(3, [new EntriesAppended(Id(2, 5), [Entry(2, 6)])]),
            new JournalAppend(4, [new HardStateChanged(new HardState(new Term(3), null))]),
            new JournalAppend(5, [new SnapshotInstalled(new SnapshotId(Id(3, 9)), configuration)]),
        ]);

        Assert.Equal(["HardStateChanged", "EntriesAppended", "Compacted", "EntriesAppended", "SnapshotInstalled"], merged.Select(one => one.GetType().Name));
        Assert.Equal(new Term(3), ((Compacted)merged[2]).State.Term);
        var state = new PersistedState();
        state.Apply(new HardStateChanged(old));
        foreach (var one in merged)
        {
            state.Apply(one);
        }

        Assert.Equal(Id(3, 9), state.Log.Last);
    }

    private static EntryId Id(long term, long index) => new(new Term(term), new LogIndex(index));

    private static Entry Entry(long term, long index) => new(Id(term, index), EntryKind.Command, new byte[] { (byte)index });
}
