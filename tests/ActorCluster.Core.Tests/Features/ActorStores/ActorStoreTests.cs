using ActorCluster.Core.ActorStores;
using ActorCluster.Core.Records;
using ActorCluster.Core.StateMachine;
using ActorCluster.Core.Storage;
using Xunit;
using static ActorCluster.Core.ActorStores.ActorRefusalReason;

namespace ActorCluster.Core.Tests.ActorStores;

public sealed class ActorStoreTests
{
    private readonly ActorReplica _replica = new();
    private long _writes;

    [Fact]
    public void A_writer_ahead_of_the_journal_is_told_which_snapshots_to_delete()
    {
        _replica.Apply(Append("a", 1));

        Assert.Matches(@"newer snapshot \(at 7\).*snapshots after 1 ", _replica.Apply(Append("a", 8))?.Message);
    }

    [Fact]
    public void A_retry_succeeds_without_a_second_event_even_at_the_limit()
    {
        _replica.Limits = new ActorLimits(0, 150);
        var append = Append("a", 1);
        Assert.Null(_replica.Apply(append));
        Assert.Null(_replica.Apply(append));
        Assert.Single(_replica.OfId("a"));
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(1, 3)]
    [InlineData(3, 2)]
    [InlineData(3, 4)]
    public void A_stale_writer_is_refused(long writer, long sequenceNr)
    {
        _replica.Apply(Append("a", 1));
        _replica.Apply(Append("a", 2) with { Writer = 2 });
        _replica.Apply(new DeleteEvents("a", 2));
        _replica.Load(ActorReplica.Drain(_replica.State.BeginSnapshot()), new MemoryStore());
        Assert.Equal(Conflict, _replica.Apply(Append("a", sequenceNr) with { Writer = writer })?.Reason);
        Assert.Null(_replica.Apply(Append("a", 3) with { Writer = 2 }));
    }

    [Fact]
    public void Refused_changes_and_reads_leave_the_state_without_a_block_of_actors()
    {
        ActorChange[] wrong =
        [
            Append("", 1), Append(new string('a', 1025), 1), Append("a", 0), Append("a", 2) with { Last = 1 },
            Append("a", 1) with { Write = 0 }, new SaveSnapshotPart("a", 1, 0, new SnapshotHead(1, 1, 1, 1), 2, default),
        ];
        Assert.All(wrong, change => Assert.Equal(Invalid, _replica.Apply(change)?.Reason));
        Assert.Equal(Conflict, _replica.Apply(new SaveSnapshotPart("a", 1, 0, new SnapshotHead(1, 1, 1, 2), 2, default))?.Reason);
        Assert.Null(_replica.Apply(new DeleteEvents("a", 5)));
        Assert.Empty(_replica.OfTag("t"));
        using var cursor = _replica.State.BeginSnapshot();
        while (cursor.Next() is { } block)
        {
            Assert.NotEqual((byte)StateFormat.Block.Actors, block.Span[0]);
        }
    }

    [Fact]
    public void An_actor_at_its_limit_hinders_no_other_and_can_make_room()
    {
        _replica.Limits = new ActorLimits(QuotaBytes: 350, MaxBytesPerId: 150);
        _replica.Apply(Append("a", 1));
        Assert.Contains("max-bytes-per-id", _replica.Apply(Append("a", 2))?.Message);
        Assert.Null(_replica.Apply(Append("b", 1)));
        Assert.Null(_replica.Apply(new SaveSnapshotPart("a", 1, 0, new SnapshotHead(1, 1, 1, 1), 1, new byte[100])));
        Assert.Contains("quota-bytes", _replica.Apply(Append("c", 1))?.Message);
        _replica.Apply(new DeleteEvents("a", 1));
        Assert.Null(_replica.Apply(Append("a", 2)));
    }

    [Theory]
    [InlineData(150, 0)]
    [InlineData(0, 150)]
    public void An_unfinished_snapshot_takes_no_room_from_the_save_that_drops_it(long quotaBytes, long maxBytesPerId)
    {
        _replica.Limits = new ActorLimits(quotaBytes, maxBytesPerId);
        var first = new SaveSnapshotPart("a", 1, 0, new SnapshotHead(1, 1, 1, 2), 1, new byte[100]);
        Assert.Null(_replica.Apply(first));
        Assert.Equal(NoSpace, _replica.Apply(first with { Write = 2, Previous = 1, Part = 2 })?.Reason);
        Assert.Null(_replica.Apply(first with { Write = 3, Previous = 1, Head = new SnapshotHead(2, 1, 1, 1) }));
        Assert.Equal(NoSpace, _replica.Apply(first with { Write = 4, Previous = 3, Head = new SnapshotHead(3, 2, 1, 1) })?.Reason);
    }

    [Fact]
    public void An_earlier_releases_segment_is_read_from_its_file_without_its_deleted_events()
    {
        var records = new RecordWriter();
        records.Raw([(byte)ActorRecord.Store, 1, (byte)'s', 8, 1]);
        records.Raw([(byte)ActorRecord.Actor, 1, (byte)'a', 2, 1, 0, 0, 0, 0, 8, 0]);
        records.Raw([(byte)ActorRecord.FiledSegment, 2, 0, 1, 16, 8]);
        var file = new OneFile([0xff, 1, 6, 7, 1, 1, (byte)'t', 1, 41, 2, 6, 8, 1, 1, (byte)'t', 1, 42]);
        var loader = new ActorLoader(new MemoryStore());

        for (var reader = new CompactReader(records.Written); !reader.IsAtEnd;)
        {
            loader.Read(ref reader, [file]);
        }

        var only = Assert.Single(((ActorPage)loader.State.Begin(new EventsOfTagQuery("s", "t", new(0, 99, 9))).Run().Result!).Events);
        Assert.Equal(("a", 2, 8, 42), (only.Id, only.SequenceNr, only.Offset, (int)only.Body.Span[0]));
        Assert.Equal(8, loader.State.Open("s").Bytes);
    }

    [Fact]
    public void Deletion_removes_the_rows_of_events_and_indexes()
    {
        Fill(ids: 5, rounds: 40);

        Enumerable.Range(0, 5).ToList().ForEach(id => _replica.Apply(new DeleteEvents($"{id}", 39)));

        Table[] tables = [ActorRows.Events, ActorRows.All, ActorRows.Tagged];
        Assert.Equal([5, 5, 5], tables.Select(table => _replica.State.Context.Store.Rows(table, [], []).Count()));
    }

    [Fact, Long]
    public void A_checkpoint_does_not_rewrite_a_hundred_thousand_actors()
    {
        Fill(ids: 100_000, rounds: 1);
        var snapshot = ActorReplica.Drain(_replica.State.BeginSnapshot(4096, [], isCheckpoint: true));
        Assert.InRange(snapshot.Length, 1, 1000);
        _replica.Load(snapshot, _replica.State.Context.Store);
        Assert.Equal(["99999"], _replica.Page(new PersistenceIdsQuery(ActorReplica.Store, new PageRange(99_999, long.MaxValue, 9))).Ids);

        Enumerable.Range(0, 99_000).ToList().ForEach(id => _replica.Apply(new DeleteEvents($"{id}", 1)));
        Assert.Equal(Enumerable.Range(99_000, 1000).Select(id => $"{id}"), _replica.OfTag("t").Select(each => each.Id));
    }

    private AppendEvents Append(string id, long number) => new(id, ++_writes, 1, number, number, [new(number, ["t"], new byte[100])]);

    private void Fill(int ids, int rounds)
    {
        for (var round = 1; round <= rounds; round++)
        {
            Enumerable.Range(0, ids).ToList().ForEach(id => Assert.Null(_replica.Apply(Append($"{id}", round))));
        }
    }

    private sealed class OneFile(byte[] bytes) : Core.Events.IEventFile
    {
        public long Length => bytes.Length;

        public ReadOnlyMemory<byte> Read(long position, int length) => bytes.AsMemory((int)position, length);

        public IDisposable Hold() => Stream.Null;
    }
}
