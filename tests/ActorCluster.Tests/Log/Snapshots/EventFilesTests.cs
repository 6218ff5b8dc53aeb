using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Replication.Requests;
using ActorCluster.Snapshots;
using ActorCluster.StateMachine;
using Xunit;

namespace ActorCluster.Tests.Snapshots;

public sealed class EventFilesTests
{
    private const int Count = 150;

    private readonly SeededFolder _folder = new("n1");
    private readonly SeededFolder _other = new("n2");
    private readonly ReplicatedState _state = new();
    private readonly List<SnapshotId> _written = [];
    private readonly List<EventFile> _damaged = [];
    private readonly EventFiles _events;
    private long _sentBytes;

    public EventFilesTests() => _events = new EventFiles(_folder);

    private IEnumerable<string> EventNames => _folder.Names().Where(name => name.EndsWith(EventFile.Suffix, StringComparison.Ordinal));

    [Fact]
    public void Events_are_written_once_and_survive_a_power_failure()
    {
        Publish("t");
        Snapshot();
        var first = Assert.Single(EventNames);
        Publish("t");
        var id = Snapshot();
        Assert.Contains(first, EventNames);
        Assert.InRange(new SnapshotFiles(_folder).Open(id).Length, 1, 2000);
        _folder.Crash(new Random(1));
        AssertEvents(new SnapshotFiles(_folder).Load(id).State, 2 * Count);
    }

    [Theory]
    [InlineData(11)]
    [InlineData(1 << 20)]
    [InlineData(int.MaxValue)]
    public void Another_member_gets_the_files_with_the_snapshot(int pieceBytes)
    {
        Publish("t");
        Snapshot();
        Publish("t");
        var info = Send(Snapshot(), pieceBytes);
        _other.Crash(new Random(1));
        var loaded = new SnapshotFiles(_other).Load(info.Id);
        Assert.True(loaded.Info.IsSameFile(info));
        AssertEvents(loaded.State, 2 * Count);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public void A_member_is_sent_only_the_files_that_it_does_not_have_whole(bool isDamaged, int sentFiles)
    {
        Publish("t");
        Send(Snapshot(), 10_000);
        var length = _other.Open(EventNames.Single()).Length;
        if (isDamaged)
        {
            _other.Create(EventNames.Single()).Write(new byte[length]);
        }

        Publish("t");
        _sentBytes = 0;
        var info = Send(Snapshot(), 10_000);
        Assert.Equal(sentFiles, Math.Round((double)_sentBytes / length, 1));
        _other.Crash(new Random(1));
        AssertEvents(new SnapshotFiles(_other).Load(info.Id).State, 2 * Count);
    }

    [Fact]
    public void A_damaged_file_is_neither_read_nor_passed_on()
    {
        Publish("t");
        var id = Snapshot();
        var bytes = ((MemoryStream)_folder.Open(EventNames.Single())).ToArray();
        bytes[5000] ^= 1;
        _folder.Create(EventNames.Single()).Write(bytes);
        Assert.Contains("is damaged", Assert.Throws<DamagedFileException>(() => AssertEvents(_state, Count)).Message);
        Assert.Throws<IOException>(() => Send(id, 1 << 20));
        Assert.Equal(EventNames, _damaged.Select(file => file.Name));
        Assert.Empty(new SnapshotFiles(_other).List());
        _folder.Create(EventNames.Single()).Write(bytes.AsSpan(1));
        Assert.Throws<FormatException>(() => new SnapshotFiles(_folder).Load(id));
    }

    [Fact]
    public async Task A_damaged_file_fails_only_the_reads_that_need_it()
    {
        Publish("t");
        Snapshot();
        Publish("warm");
        _folder.Create(EventNames.Single()).Write([1]);
        Query[] queries = [new EventsQuery("t", Offset.First, 1, 9000), new StateCopy(), new EventsQuery("warm", Offset.First, 1, 9000)];
        ReadRequest[] reads = [.. queries.Select(query => new ReadRequest(query, Consistency.Local))];
        new WaitingReads(new NodeView(new("n1"))).Add(new(LogIndex.Zero, reads), _state);
        foreach (var read in reads[..2])
        {
            Assert.Contains(EventNames.Single(), (await Assert.ThrowsAsync<ReadUnavailableException>(() => read.Task)).Message);
        }

        Assert.Single(((EventsResult)(await reads[2].Task).Result!).Events);
    }

    [Fact]
    public void A_full_disk_leaves_the_events_in_memory_and_no_part_behind()
    {
        Publish("t");
        _folder.WritesUntilFailure = 5;
        Assert.Throws<IOException>(() => Snapshot());
        Assert.Empty(_folder.Names());
        AssertEvents(new SnapshotFiles(_folder).Load(Snapshot()).State, Count);
    }

    [Fact]
    public void A_mostly_removed_file_is_rewritten_and_deleted_with_the_last_snapshot_that_needs_it()
    {
        Publish("t", "gone", "gone");
        var old = Snapshot();
        var shared = EventNames.Single();
        Apply(new DeleteTopic("gone"));
        Snapshot();
        AssertEvents(new SnapshotFiles(_folder).Load(old).State, Count);
        Snapshot();
        Assert.NotEqual(shared, EventNames.Single());
        AssertEvents(_state, Count);
    }

    [Fact]
    public void A_damaged_file_does_not_hide_the_duties_of_the_leader()
    {
        Apply(new ConfigureTopic("t", new() { MaxAgeMs = 1000 }));
        Publish("t");
        var published = _state.NowUnixMs;
        var restarted = new SnapshotFiles(_folder).Load(Snapshot()).State;
        _folder.Create(EventNames.Single()).Write([1]);

        Assert.Equal([("t", published + 1000)], ((TopicDuties)restarted.Ask(new TopicDutiesQuery()).Result!).Maintenance);
    }

    [Fact]
    public void Asking_whether_a_member_has_work_reads_no_large_events()
    {
        Apply(new ReceiveEvents("t", "g", "m", 1));
        Apply(new Publish("t", [.. Enumerable.Repeat(new NewEvent("", "", new byte[1_000_000]), 6)]));
        Snapshot();
        _folder.Create(EventNames.Single()).Write([1]);

        Assert.Equal(0, ((ReceiveDue)_state.Ask(new ReceiveDueQuery("t", "g", "m")).Result!).AtUnixMs);
    }

    [Fact]
    public void The_whole_state_can_be_streamed_while_its_files_are_deleted()
    {
        Publish("t");
        Snapshot();
        using var cursor = _state.BeginSnapshot();
        Apply(new DeleteTopic("t"));
        Snapshot();
        Snapshot();
        Assert.Empty(EventNames);
        AssertEvents(new SnapshotFiles(_other).Load(Write(_other, [], cursor)).State, Count);
    }

    private static void AssertEvents(ReplicatedState state, int count)
    {
        var events = ((EventsResult)state.Ask(new EventsQuery("t", Offset.First, int.MaxValue, int.MaxValue)).Result!).Events;
        Assert.Equal(Enumerable.Range(0, count).Select(i => $"{i % Count}"), events.Select(each => each.Headers["n"]));
    }

    private static SnapshotId Write(SeededFolder folder, byte[] manifest, StateCursor cursor)
    {
        using var part = new SnapshotFiles(folder).Write(new(cursor.Applied));
        part.Append(manifest);
        while (cursor.Next() is { } block)
        {
            part.Append(block.Span);
        }

        return part.Complete(new(cursor.Applied), cursor.Configuration).Id;
    }

    private void Apply(Operation operation) =>
        Assert.Null(_state.Apply(new(new(1), _state.Applied.Index.Next), new Command(_state.NowUnixMs + 1, [operation])).Rejection);

    private void Publish(params string[] topics)
    {
        var events = Enumerable.Range(0, Count)
            .Select(i => new NewEvent("", "", new byte[8000]) { Headers = new Dictionary<string, string> { ["n"] = $"{i}" } });
        foreach (var topic in topics)
        {
            Apply(new Publish(topic, [.. events]));
        }
    }

    private SnapshotId Snapshot()
    {
        Apply(new MaintainTopic("t"));
        Dictionary<EventChunk, ChunkPlace> places = [];
        _events.Write(_state.EventArchive.Plan(), places);
        _state.EventArchive.Moved(places);
        EventFile[] files = [.. _state.EventArchive.Files.Cast<EventFile>()];
        _events.UseOnly(files);
        using var cursor = _state.BeginSnapshotBeside(files);
        _written.Add(Write(_folder, EventManifest.Encode(files), cursor));
        new SnapshotFiles(_folder).Prune(_written, _written[^1]);
        _events.Prune([]);
        return _written[^1];
    }

    private SnapshotInfo Send(SnapshotId id, int pieceBytes)
    {
        var info = new SnapshotFiles(_folder).Load(id).Info;
        using var source = new SnapshotSource(_folder, id, _damaged.Add);
        using var receipt = new SnapshotReceiver(_other, info, new(_other, []) { IsSuspect = true });
        while (receipt.Length < info.Size)
        {
            // Each piece overlaps what is there, as one does that was on its way during a skip.
            var offset = Math.Max(0, receipt.Length - 1);
            var piece = source.Read(offset, (int)Math.Min(pieceBytes, info.Size - offset));
            receipt.Take(offset, piece);
            _sentBytes += piece.Length;
        }

        Assert.Empty(_damaged);
        return Assert.IsType<SnapshotInfo>(receipt.Complete());
    }
}
