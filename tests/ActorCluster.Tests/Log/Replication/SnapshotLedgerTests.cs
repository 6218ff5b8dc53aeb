using ActorCluster.Core.Raft;
using ActorCluster.Replication.Persistence;
using Xunit;
using static ActorCluster.Tests.Replication.Given;

namespace ActorCluster.Tests.Replication;

public sealed class SnapshotLedgerTests
{
    private readonly SnapshotLedger _ledger = new();

    [Fact]
    public void An_older_snapshot_may_go_once_the_journal_holds_the_last_entry_of_a_newer_one()
    {
        _ledger.Begin(Snapshot(1, 5));
        _ledger.Written(Snapshot(1, 12));

        Assert.Null(_ledger.Persisted(Id(1, 11)));
        Assert.Equal(Id(1, 12), _ledger.Persisted(Id(1, 13))!.Value.Last);
        Assert.Equal(12, _ledger.Newest.Value);
        Assert.Null(_ledger.Persisted(Id(1, 14)));
    }

    [Fact]
    public void The_rules_hear_of_a_snapshot_once_they_call_its_last_entry_committed()
    {
        _ledger.Written(Snapshot(1, 5));
        _ledger.Written(Snapshot(1, 9));

        Assert.False(_ledger.TryTell(new LogIndex(4), out _));
        Assert.True(_ledger.TryTell(new LogIndex(8), out var told));
        Assert.Equal(5, told.Last.Index.Value);
        Assert.False(_ledger.TryTell(new LogIndex(8), out _));
    }

    [Fact]
    public void The_newest_snapshot_that_the_journal_reaches_is_among_those_to_begin_with_however_many_are_newer()
    {
        _ledger.Begin(Snapshot(1, 5));
        for (var i = 10; i < 20; i++)
        {
            _ledger.Written(Snapshot(2, i));
        }

        Assert.Equal(5, _ledger.Intact[0].Last.Index.Value);
    }

    private static SnapshotInfo Snapshot(long term, long index) => new(new SnapshotId(Id(term, index)), Configuration.None, 1, 1);
}
