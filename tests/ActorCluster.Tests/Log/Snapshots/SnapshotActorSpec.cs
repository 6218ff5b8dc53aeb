using System.Text;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Snapshots;
using Akka.Actor;
using Akka.TestKit;
using Xunit;
using static ActorCluster.Tests.Replication.Given;

namespace ActorCluster.Tests.Snapshots;

public sealed class SnapshotActorSpec : FolderTestKit
{
    private readonly string _path;
    private readonly TestProbe _member;
    private IActorRef _files;

    public SnapshotActorSpec()
    {
        _path = Path.Combine(Folder, "snapshots");
        _member = CreateTestProbe();
        _files = Start(new DiskFolder(_path));
    }

    [Fact]
    public void A_reader_that_is_idle_lets_go_of_deleted_files()
    {
        var info = Write(State(3), 9);
        var reader = Sys.ActorOf(SnapshotReader.Props(new DiskFolder(_path)));
        var piece = new Core.Raft.Envelope(new Core.NodeId("n2"), new SnapshotChunk(new Term(2), info, 0, (int)info.Size, default));
        reader.Tell(piece, TestActor);
        ExpectMsg<Core.Raft.Envelope>();
        File.Delete(Assert.Single(Directory.GetFiles(_path, "*.snapshot")));

        reader.Tell(ReceiveTimeout.Instance);

        EventFilter.Warning(contains: "cannot be read").ExpectOne(() => reader.Tell(piece, TestActor));
    }

    [Fact]
    public void A_reader_that_is_asked_for_a_damaged_snapshot_again_names_it_and_sends_nothing()
    {
        var info = Write(State(3), 9);
        var file = Assert.Single(Directory.GetFiles(_path, "*.snapshot"));
        var bytes = File.ReadAllBytes(file);
        bytes[^10] ^= 1;
        File.WriteAllBytes(file, bytes);
        var reader = Sys.ActorOf(SnapshotReader.Props(new DiskFolder(_path)));
        var piece = new Core.Raft.Envelope(new Core.NodeId("n2"), new SnapshotChunk(new Term(2), info, 0, (int)info.Size, default));
        reader.Tell(piece, TestActor);
        ExpectMsg<Core.Raft.Envelope>();

        EventFilter.Warning(contains: $"{file} is damaged").ExpectOne(() => reader.Tell(piece, TestActor));
        ExpectMsg(new SnapshotReader.Unusable(info.Id));
    }

    [Fact]
    public void The_events_of_a_large_snapshot_that_holds_them_itself_go_to_files_while_it_is_read()
    {
        var state = new ReplicatedState();
        var events = Enumerable.Range(0, 200).Select(i => new Core.Events.NewEvent("", $"{i}", new byte[100_000])).ToList();
        state.Apply(Id(1, 1), new Command(1, [new Core.Events.Publish("t", events)]));
        var info = Write(state, 5);
        _files.Tell(new SnapshotMessage.Load(info), TestActor);
        var loaded = ExpectMsg<SnapshotMessage.Loaded>(LocalCluster.Patience);
        _files.Tell(new SnapshotMessage.Prune(info.Id), TestActor);
        _files.Tell(new SnapshotMessage.GiveUp(), TestActor);
        ExpectMsg<SnapshotMessage.Ended>(LocalCluster.Patience);

        Assert.True(loaded.Info!.IsSameFile(info));
        Assert.InRange(loaded.State!.EventArchive.UsedBytes, 16_000_000, 20_000_000);
        var read = (Core.Events.EventsResult)loaded.State.Ask(new Core.Events.EventsQuery("t", new(1), 200, int.MaxValue)).Result!;
        Assert.Equal(events.Select(each => each.Key), read.Events.Select(each => each.Key));
    }

    [Fact]
    public void A_snapshot_is_written_beside_and_gets_its_name_when_it_is_whole()
    {
        Begin(State(3), 7);
        AwaitCondition(() => File.Exists(Path.Combine(_path, "7-2.snapshot.part")));
        Assert.False(File.Exists(Path.Combine(_path, "7-2.snapshot")));

        var info = Write(State(3), 7);

        Assert.Equal(["7-2.snapshot"], Names());
        Assert.Equal(new FileInfo(Path.Combine(_path, "7-2.snapshot")).Length, info.Size);
        _files.Tell(new SnapshotMessage.LoadNewest(null), TestActor);
        var loaded = ExpectMsg<SnapshotMessage.Loaded>();
        Assert.True(info.IsSameFile(loaded.Info!));
        Assert.Equal(Id(2, 7), loaded.State!.Applied);
        Assert.Equal("n1,n2,n3", loaded.Info!.At.ToString());
    }

    [Fact]
    public void The_newest_two_are_kept()
    {
        for (var index = 5; index <= 8; index++)
        {
            Write(State(1), index);
            _files.Tell(new SnapshotMessage.Prune(new SnapshotId(Id(2, index))));
        }

        AwaitAssert(() => Assert.Equal(["7-2.snapshot", "8-2.snapshot"], Names()));
    }

    [Fact]
    public void One_that_the_journal_reaches_stays_whatever_is_newer()
    {
        for (var index = 5; index <= 8; index++)
        {
            Write(State(1), index);
        }

        _files.Tell(new SnapshotMessage.Prune(new SnapshotId(Id(2, 6))));
        AwaitAssert(() => Assert.Equal(["6-2.snapshot", "7-2.snapshot", "8-2.snapshot"], Names()));
    }

    [Theory]
    [InlineData("cut")]
    [InlineData("bit")]
    [InlineData("version")]
    public void A_damaged_one_is_named_and_passed_over(string damage)
    {
        Write(State(1), 5);
        Write(State(2), 6);
        var file = Path.Combine(_path, "6-2.snapshot");
        var bytes = File.ReadAllBytes(file);
        if (damage == "cut")
        {
            bytes = bytes[..^10];
        }
        else
        {
            bytes[damage == "bit" ? bytes.Length / 2 : 7] ^= 4;
        }

        File.WriteAllBytes(file, bytes);

        EventFilter.Warning(contains: file).ExpectOne(() => _files.Tell(new SnapshotMessage.LoadNewest(null), TestActor));
        Assert.Equal(Id(2, 5), ExpectMsg<SnapshotMessage.Loaded>().State!.Applied);
        _files.Tell(new SnapshotMessage.LoadNewest(new SnapshotId(Id(2, 5))), TestActor);
        Assert.Null(ExpectMsg<SnapshotMessage.Loaded>().Info);
    }

    [Fact]
    public void Parts_that_an_earlier_process_left_are_deleted()
    {
        Directory.CreateDirectory(_path);
        File.WriteAllText(Path.Combine(_path, "9-2.snapshot.part"), "half");
        File.WriteAllText(Path.Combine(_path, "9-2.snapshot.received.part"), "half");

        Start(new DiskFolder(_path)).Tell(new SnapshotMessage.LoadNewest(null), TestActor);

        Assert.Null(ExpectMsg<SnapshotMessage.Loaded>().Info);
        Assert.Empty(Names());
    }

    [Fact]
    public void What_one_member_reads_in_pieces_another_one_stores_and_restores()
    {
        var info = Write(State(200), 300);
        var (other, path) = (CreateTestProbe(), _path + "-other");
        var receiver = other.ChildActorOf(SnapshotActor.Props(new DiskFolder(path)));
        var reader = Sys.ActorOf(SnapshotReader.Props(new DiskFolder(_path)));
        for (long at = 0; at < info.Size; at += 1000)
        {
            reader.Tell(new Core.Raft.Envelope(new Core.NodeId("n2"), new SnapshotChunk(new Term(2), info, at, (int)Math.Min(1000, info.Size - at), default)), TestActor);
            var chunk = (SnapshotChunk)ExpectMsg<Core.Raft.Envelope>().Message;
            receiver.Tell(new SnapshotMessage.Store(new StoreChunk(info, at, chunk.Data), []), TestActor);
            ExpectMsg<SnapshotMessage.Stored>();
        }

        Assert.Equal(new SnapshotMessage.Received(info, true), other.ExpectMsg<SnapshotMessage.Received>());
        receiver.Tell(new SnapshotMessage.Load(info), TestActor);
        var read = ExpectMsg<SnapshotMessage.Loaded>().State!.Ask(new RangeQuery(new ReadRange(KeyRange.Prefix(default)))).Result;
        Assert.Equal(200, ((RangeQueryResult)read!).Range.Count);
    }

    [Theory]
    [InlineData(5, 1)]
    [InlineData(12, 2)]
    public void An_unfinished_transfer_is_given_up_once_the_member_has_a_later_snapshot(long index, int files)
    {
        var info = Write(State(3), 9);
        var begun = new StoreChunk(info with { Id = new SnapshotId(Id(2, index)) }, 0, new byte[1]);
        _files.Tell(new SnapshotMessage.Store(begun, []), TestActor);
        ExpectMsg<SnapshotMessage.Stored>();
        _files.Tell(new SnapshotMessage.Prune(info.Id), TestActor);
        _files.Tell(new SnapshotMessage.Load(info), TestActor);
        ExpectMsg<SnapshotMessage.Loaded>();
        Assert.Equal(files, Names().Count());
    }

    [Fact]
    public void A_transfer_frees_the_files_of_an_abandoned_one_that_it_cannot_use()
    {
        var info = Write(State(3), 9);
        var (stale, wanted) = (Received(1), Received(2));

        _files.Tell(new SnapshotMessage.Store(FirstPiece(info, wanted), []), TestActor);

        ExpectMsg<SnapshotMessage.Stored>();
        Assert.Contains(wanted.Name, Names());
        Assert.DoesNotContain(stale.Name, Names());

        EventFile Received(byte content)
        {
            using var part = new EventFilePart(new DiskFolder(_path), "received");
            part.Append([content]);
            return part.Complete("1.sst");
        }
    }

    [FactNeeding("unix")]
    public void A_flush_that_the_system_refuses_is_a_failure()
    {
        using var stream = new StreamOfNoFile(Path.Combine(Folder, "refused"));
        Assert.Throws<IOException>(() => new DiskFolder(_path).Flush(stream));
    }

    [Fact]
    public void A_snapshot_that_comes_with_a_wrong_byte_is_not_taken()
    {
        var info = Write(State(3), 9);
        var bytes = File.ReadAllBytes(Path.Combine(_path, "9-2.snapshot"));
        bytes[20] ^= 1;
        var newer = info with { Id = new SnapshotId(Id(2, 10)) };

        _files.Tell(new SnapshotMessage.Store(new StoreChunk(newer, 0, bytes), []), TestActor);

        Assert.False(_member.ExpectMsg<SnapshotMessage.Received>().IsWhole);
        Assert.Equal(["9-2.snapshot"], Names());
    }

    [Fact]
    public void A_transfer_that_cannot_fit_says_how_much_room_it_needs_and_skips_to_its_end()
    {
        var table = new EventFile(new DiskFolder(_path), new byte[EventFile.HashSize], 100 << 20, "1.sst");
        var piece = FirstPiece(Write(State(3), 9), table);
        var reply = new SnapshotReply(new(2), piece.Snapshot.Id, piece.Data.Length, IsComplete: false);
        var files = _member.ChildActorOf(SnapshotActor.Props(new DiskFolder(_path), freeBytes: () => 60 << 20));

        files.Tell(new SnapshotMessage.Store(piece, [new(N1, reply)]), TestActor);
        files.Tell(new SnapshotMessage.Store(new(piece.Snapshot, piece.Snapshot.Size - 1, new byte[1]), []), TestActor);

        Assert.Equal(reply with { Next = piece.Snapshot.Size - 1 }, ExpectMsg<SnapshotMessage.Stored>().Then[0].Message);
        Assert.Contains("needs 105 MiB of free disk space to catch up, and has 60", _member.ExpectMsg<SnapshotMessage.Received>().Shortage);
    }

    [Fact]
    public void A_transfer_that_leaves_out_needed_bytes_skips_to_its_end()
    {
        var info = Write(State(3), 9) with { OffersRows = true };
        _files.Tell(new SnapshotMessage.Store(new(info, 0, new byte[1]), []), TestActor);
        ExpectMsg<SnapshotMessage.Stored>();

        _files.Tell(new SnapshotMessage.Store(new(info, info.Size, new byte[1]), []), TestActor);

        Assert.Equal(new Input.SnapshotSkipped(info, info.EndOffset), ExpectMsg<SnapshotMessage.Stored>().Skipped);
    }

    [Fact]
    public void The_rest_of_a_transfer_that_cannot_be_stored_is_not_asked_for()
    {
        var info = Write(State(3), 9);
        var bytes = File.ReadAllBytes(Path.Combine(_path, "9-2.snapshot"));

        Start(new SeededFolder("n2") { WritesUntilFailure = 0 })
            .Tell(new SnapshotMessage.Store(new StoreChunk(info, 0, bytes.AsMemory(0, 100)), []), TestActor);

        Assert.Equal(new Input.SnapshotSkipped(info, info.Size), ExpectMsg<SnapshotMessage.Stored>().Skipped);
    }

    [Fact]
    public void A_member_that_catches_up_reads_each_of_its_tables_once_until_its_own_next_snapshot()
    {
        var info = Write(State(3), 9);
        using var part = new EventFilePart(new DiskFolder(_path), "received");
        part.Append(new byte[100]);
        var file = part.Complete("1.sst");
        var piece = FirstPiece(info, file);

        Assert.True(IsSkipped());
        File.WriteAllText(Path.Combine(_path, file.Name), new string('x', (int)file.Length));
        Assert.True(IsSkipped());
        Write(State(3), 10);
        Assert.False(IsSkipped());

        bool IsSkipped()
        {
            _files.Tell(new SnapshotMessage.Store(piece, []), TestActor);
            return ExpectMsg<SnapshotMessage.Stored>().Skipped is not null;
        }
    }

    [Fact]
    public void Where_the_disk_is_full_it_is_given_up_and_the_next_one_is_written()
    {
        var folder = new SeededFolder("n1") { WritesUntilFailure = 1 };
        _files = Start(folder);
        Begin(State(3), 7);
        Send(State(3));

        Assert.False(FishForMessage<SnapshotMessage.Ended>(_ => true).IsWritten);
        Assert.Empty(folder.Names());
        Write(State(3), 8);
        Assert.Equal(["8-2.snapshot"], folder.Names());
    }

    /// <summary>The own file of a later snapshot, which has nothing but one table.</summary>
    private static StoreChunk FirstPiece(SnapshotInfo like, EventFile table)
    {
        var manifest = EventManifest.Encode([table]);
        var checksum = Crc32C.Of(manifest);
        byte[] bytes = [.. manifest, .. BitConverter.GetBytes(checksum)];
        return new(like with { Id = new SnapshotId(Id(2, 20)), Size = bytes.Length + table.Length, Checksum = checksum }, 0, bytes);
    }

    private static ReplicatedState State(int keys)
    {
        var state = new ReplicatedState();
        for (var i = 0; i < keys; i++)
        {
            state.Apply(Id(1, i + 1), new Command(1, [new Put(Encoding.UTF8.GetBytes($"key{i}"), new byte[40])]));
        }

        return state;
    }

    private IActorRef Start(ISnapshotFolder folder) => _member.ChildActorOf(SnapshotActor.Props(folder));

    private IEnumerable<string> Names() => Directory.GetFiles(_path).Select(file => Path.GetFileName(file)).Order();

    private void Begin(ReplicatedState state, long index) =>
        _files.Tell(new SnapshotMessage.Begin(new SnapshotId(Id(2, index)), new Configuration([N1, N2, N3])), TestActor);

    private void Send(ReplicatedState state)
    {
        using var cursor = state.BeginSnapshot();
        while (cursor.Next() is { } block)
        {
            _files.Tell(new SnapshotMessage.Block(block), TestActor);
        }

        _files.Tell(new SnapshotMessage.End(), TestActor);
    }

    /// <summary>Writes a state as that of another index, whose configuration it says.</summary>
    private SnapshotInfo Write(ReplicatedState state, long index)
    {
        state.ApplyConfiguration(state.Applied with { Index = state.Applied.Index.Next }, new Configuration([N1, N2, N3]));
        while (state.Applied.Index.Value < index - 1)
        {
            state.ApplyNothing(state.Applied with { Index = state.Applied.Index.Next });
        }

        if (state.Applied.Index.Value < index)
        {
            state.ApplyNothing(Id(2, index));
        }

        Begin(state, state.Applied.Index.Value);
        Send(state);
        Assert.True(FishForMessage<SnapshotMessage.Ended>(_ => true, LocalCluster.Patience).IsWritten);
        return _member.FishForMessage<SnapshotMessage.Written>(_ => true).Info;
    }

    private sealed class StreamOfNoFile(string path) : FileStream(path, FileMode.Create)
    {
        public override Microsoft.Win32.SafeHandles.SafeFileHandle SafeFileHandle { get; } = new(int.MaxValue, ownsHandle: false);
    }
}
