using ActorCluster.Backups;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Loss;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Spaces;
using ActorCluster.Core.StateMachine.Archiving;
using ActorCluster.Core.StateMachine.Restoring;
using ActorCluster.Core.Storage;
using ActorCluster.Snapshots;
using ActorCluster.Tests.Snapshots;
using Xunit;
using static ActorCluster.Core.StateMachine.StateFormat;

namespace ActorCluster.Tests.Backups;

/// <summary>A restore makes the rows of the streams' index from the backup's events.</summary>
public sealed class StreamBackupTests
{
    private static readonly string[] Topics = ["plain", "streams", "compacted", "retained", "dead"];

    private readonly ReplicatedState _state = new();
    private readonly SeededFolder _folder = new("member");

    /// <summary>Later bases reuse the batches of earlier ones.</summary>
    private readonly Dictionary<BatchId, ReadOnlyMemory<byte>> _archived = [];

    public static TheoryData<int> Seeds => [.. Tier.Seeds(1, Tier.Pick(1, 10))];

    [Fact]
    public void A_backup_with_streams_can_be_restored_paused()
    {
        var history = NewHistory(new(1));
        history.Append(10);
        Apply(history);

        var restored = Load(RestoredState.Of(BackupWriter.BlocksOf(_state), pausesCluster: true));

        Assert.NotEmpty(restored.Context.Store.Rows(PauseTable.Rows, [], []));
        Assert.Equal(10, restored.Context.Store.Rows(EventTables.Entries, [], []).Count());
    }

    [Fact]
    public void A_half_built_index_is_finished_after_a_restore()
    {
        var history = NewHistory(new(1));
        history.ProduceCompressed("plain", 10_100);
        history.Add(new ConfigureTopic("plain", new() { IndexByKey = true }));
        Apply(history);
        var restored = Load(BackupWriter.BlocksOf(_state));
        Assert.True(restored.Context.Get<EventStore>().TopicOf("plain").Keys.IsBehind);

        history.Add(new MaintainTopic("plain"));
        Apply(history);
        restored.Apply(_state.Applied, history.Log[^1]);

        Assert.Equal(StateDigest.OfContent(_state), StateDigest.OfContent(restored));
    }

    [Fact]
    public void Aborted_records_that_wait_for_their_removal_stay_out_of_restored_streams()
    {
        var history = NewHistory(new(1));
        history.Add(new Publish("plain", [new("", "k1", new byte[1])]) { Transaction = 1, Partition = 0 });
        history.Append(3, topic: "plain");
        Apply(history);
        _state.Context.Topic("plain").Transactions.End(producer: 1, [0], commits: false, _state.NowUnixMs);
        history.Add(new ConfigureTopic("plain", new() { IndexByKey = true }));
        Apply(history);

        var restored = Load(BackupWriter.BlocksOf(_state));

        Assert.Equal(3, restored.Context.Store.Rows(EventTables.Entries, [], []).Count());
        Assert.Equal(StateDigest.OfContent(_state), StateDigest.OfContent(restored));
    }

    [Theory]
    [InlineData("compaction")]
    [InlineData("erasure")]
    [InlineData("loss")]
    public void A_backup_holds_the_events_of_streams_once_also_after_a_removal(string removal)
    {
        var history = NewHistory(new(1));
        history.Append(2000, topic: "compacted");
        for (var step = 1; removal == "compaction" && step <= 3; step++)
        {
            history.Log.Add(new(step * 100_000, [new MaintainTopic("compacted")]));
        }

        history.Add(new ConfigureTopic("compacted", new() { IndexByKey = true }));
        history.Add(removal == "loss" ? new AcceptLoss("compacted", 1500, 1501) : new EraseStream("compacted", "k7"));
        history.Log.Add(new(1_000_000, [new MaintainTopic("compacted")]));
        Apply(history);
        var log = _state.Context.Topic("compacted").Log;
        Assert.Equal(removal != "erasure", log.Gaps > 0);

        var blocks = BackupWriter.BlocksOf(_state).ToList();

        Assert.InRange(blocks.Where(block => KindOf(block) == Block.Index).Sum(block => block.Length), 1, log.Bytes / 10);
        Assert.Equal(StateDigest.OfContent(_state), StateDigest.OfContent(Load(blocks)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_restore_needs_room_for_the_index_of_each_space_as_the_store_compresses_it(bool isCompressible)
    {
        var random = new Random(1);
        var history = NewHistory(random);
        for (var number = 0; number < 2000; number++)
        {
            var data = new byte[900];
            random.NextBytes(data.AsSpan(isCompressible ? 700 : 0));
            history.Add(new Publish("streams", [new("", $"k{number % 100}", data)]));
        }

        using var member = new StoringMember(history.Log);
        member.Snapshot();
        var blocks = BackupWriter.BlocksOf(member.State).ToList();
        var storeBytes = 2 * member.Stores.FileBytes;

        var size = RestoreSize.Of(blocks.Concat(SpacePieces.Of("cut", 1, blocks).Take(3)).Concat(SpacePieces.Of("whole", 2, blocks)));

        Assert.InRange(size.IndexBytes, 0.9 * storeBytes, 1.1 * storeBytes);
        size.RequireRoom("data", size.BackupBytes + (2 * storeBytes));
        var refusal = Assert.Throws<IOException>(() => size.RequireRoom("data", size.BackupBytes + storeBytes));
        Assert.Contains("for the index of streams", refusal.Message);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Backups_and_bases_that_are_written_beside_random_changes_restore_the_same_rows_and_events(int seed)
    {
        var random = new Random(seed);
        var history = NewHistory(random);
        for (var round = 0; round < 8; round++)
        {
            Change(history, random, steps: 20);
            var rows = StoringMember.RowsOf(_state, Table.FirstPortable).ToList();
            var events = FilingMember.EventsOf(_state);
            using var cursor = _state.BeginBackup(
                bytes => bytes.Length, round % 2 == 0 ? null : batch => _archived.TryAdd(batch.Id, batch.Read()));
            List<ReadOnlyMemory<byte>> blocks = [];
            while (cursor.Next() is { } block)
            {
                blocks.Add(block);
                Change(history, random, steps: 1);
            }

            var restored = Load(blocks);

            Assert.Equal(rows, StoringMember.RowsOf(restored, Table.FirstPortable));
            Assert.Equal(events, FilingMember.EventsOf(restored));
        }
    }

    private static EventHistory NewHistory(Random random)
    {
        var history = new EventHistory(random);
        history.Add(new AgreeOnFormat(LogFormat.Archives));
        return history;
    }

    private void Change(EventHistory history, Random random, int steps)
    {
        for (var step = 0; step < steps; step++)
        {
            history.Step();
            var topic = _state.Context.Get<EventStore>().TopicOf(Topics[random.Next(Topics.Length)]);
            var offset = random.NextInt64(topic.Log.Last + 1);
            Operation[] operations = random.Next(40) switch
            {
                0 => [new DeleteTopic(topic.Name), new ShapeTopic(topic.Name, IsNew: true, 3)],
                1 => [new AcceptLoss(topic.Name, offset, offset + 2)],
                < 6 => [new ConfigureTopic(topic.Name, new() { IndexByKey = true })],
                < 16 => [new EraseStream(topic.Name, $"k{random.Next(60)}")],
                < 22 when topic.Name != "dead" =>
                [
                    new ConfigureGroup(topic.Name, "failing", new() { DeadLetterTopic = "dead", MaxAttempts = 1, RedeliverAfterMs = 1000 }),
                    new ReceiveEvents(topic.Name, "failing", "member", 30),
                ],
                _ => [new MaintainTopic(topic.Name)],
            };
            Array.ForEach(operations, history.Add);
            Apply(history);
            if (random.Next(15) == 0)
            {
                Dictionary<EventChunk, ChunkPlace> places = [];
                new EventFiles(_folder).Write(_state.EventArchive.Plan(atLeastBytes: 256), places);
                _state.EventArchive.Moved(places);
            }
        }
    }

    /// <summary>Some random commands are rejected, such as an erasure in a topic without an index.</summary>
    private void Apply(EventHistory history)
    {
        foreach (var command in history.Log.Skip((int)_state.Applied.Index.Value))
        {
            _state.Apply(new EntryId(new(1), _state.Applied.Index.Next), command);
        }
    }

    private ReplicatedState Load(IEnumerable<ReadOnlyMemory<byte>> blocks)
    {
        var loader = new StateLoader { Unpack = Decompression.Unpack, ReadBatch = id => _archived[id] };
        blocks.ToList().ForEach(loader.TakeBlock);
        return loader.State!;
    }
}
