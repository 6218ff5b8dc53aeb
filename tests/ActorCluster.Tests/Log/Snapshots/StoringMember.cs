using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.StateMachine;
using ActorCluster.Core.Storage;
using ActorCluster.Snapshots;
using ActorCluster.Store;
using Akka.Event;
using Xunit;

namespace ActorCluster.Tests.Snapshots;

/// <summary>Like <see cref="FilingMember"/>, but with RocksDB on a real disk.</summary>
internal sealed class StoringMember : IDisposable
{
    private readonly string _path = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private readonly IReadOnlyList<Command> _log;

    public StoringMember(IReadOnlyList<Command> log)
    {
        _log = log;
        Stores = new(Path.Combine(_path, "store"), 16 << 20, Assert.Fail) { IsMeasured = true };
        Folder = new(Path.Combine(_path, "snapshots")) { Stores = Stores };
        State = new(Stores.Open());
    }

    public StoreFolder Stores { get; }

    public DiskFolder Folder { get; }

    public ReplicatedState State { get; private set; }

    public static IEnumerable<string> RowsOf(ReplicatedState state, int firstTable = 1) =>
        from table in Enumerable.Range(firstTable, byte.MaxValue - firstTable)
        from row in state.Context.Store.Rows(new((byte)table), [], [])
        select $"{table} {Convert.ToHexString(row.Key)} {Crc32C.Of(row.Value)}";

    public SnapshotInfo Snapshot()
    {
        foreach (var command in _log.Skip((int)State.Applied.Index.Value))
        {
            Assert.Null(State.Apply(new(new(1), State.Applied.Index.Next), command).Rejection);
        }

        var events = new EventFiles(Folder);
        Dictionary<EventChunk, ChunkPlace> places = [];
        events.Write(State.EventArchive.Plan(atLeastBytes: 100_000), places);
        State.EventArchive.Moved(places);
        EventFile[] files = [.. State.EventArchive.Files.Cast<EventFile>()];
        using var cursor = State.BeginSnapshot(StateFormat.BlockSize, files, isCheckpoint: true);
        State.Commit();
        var writer = new SnapshotWriter(Folder, events, new(Folder, null, NoLogger.Instance), null);
        Assert.True(writer.TryBegin(new(new(State.Applied), State.Configuration)
        {
            EventFiles = files,
            Checkpoint = ((RocksStore)State.Context.Store).Checkpoint(),
            MayOfferRows = State.MayOfferRows,
        }));
        while (cursor.Next() is { } block)
        {
            Assert.True(writer.TryAppend(block));
        }

        return writer.Complete()!;
    }

    /// <summary>Takes a new snapshot of another member, and checks that both have the same rows and events.</summary>
    /// <returns>The number of bytes received.</returns>
    public long CatchUpWith(StoringMember sender, Action<long>? afterPiece = null)
    {
        var info = sender.Snapshot();
        using var source = new SnapshotSource(sender.Folder, info.Id, file => Assert.Fail($"{file.Name} is damaged"));
        if (info.OffersRows)
        {
            source.OfferRows(NoLogger.Instance);
        }

        using var receiver = new SnapshotReceiver(Folder, info, new(Folder, []));
        while (receiver.Length < info.EndOffset)
        {
            receiver.Take(receiver.Length, source.Read(receiver.Length, (int)Math.Min(3001, info.EndOffset - receiver.Length)));
            afterPiece?.Invoke(receiver.Length);
        }

        new EventFiles(Folder).Prune(receiver.EventFiles);
        var stored = receiver.Complete()!;
        ((RocksStore)State.Context.Store).Dispose();
        (var loaded, State) = new SnapshotFiles(Folder).Load(info.Id);
        Assert.True(loaded.IsSameFile(stored));
        Assert.Equal(RowsOf(sender.State), RowsOf(State));
        Assert.Equal(sender.State.Context.Store.Bytes, State.Context.Store.Bytes);
        Assert.Equal(FilingMember.EventsOf(sender.State), FilingMember.EventsOf(State));
        return receiver.ReceivedBytes;
    }

    /// <summary>Keeps only what a kill leaves: the snapshots' folder.</summary>
    public void Restart()
    {
        var files = new SnapshotFiles(Folder);
        ((RocksStore)State.Context.Store).Dispose();
        files.ForgetParts();
        new EventFiles(Folder).Prune([]);
        State = files.Load(files.List()[0]).State;
    }

    public void Dispose()
    {
        Stores.Dispose();
        Directory.Delete(_path, recursive: true);
    }
}
