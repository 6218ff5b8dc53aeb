using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.StateMachine;
using ActorCluster.Core.Tests.Events;
using ActorCluster.Snapshots;
using Xunit;

namespace ActorCluster.Tests.Snapshots;

/// <summary>A member's state and snapshots without actors. It applies a shared log on request, and so cuts its own chunks.</summary>
internal sealed class FilingMember(IReadOnlyList<Command> log)
{
    private const int PieceBytes = 8 << 10;

    public SeededFolder Folder { get; } = new("member");

    public List<SnapshotId> Unconfirmed { get; } = [];

    /// <summary>A planted bug: its snapshots name too early an entry as their last erasure.</summary>
    public bool HidesErasures { get; init; }

    public ReplicatedState State { get; private set; } = new();

    public SnapshotInfo? Newest { get; private set; }

    /// <summary>The last transfer's bytes after the snapshot's own file, which has all rows.</summary>
    public long ReceivedBytes { get; private set; }

    /// <summary>Each topic's numbers and events, whatever its chunks are.</summary>
    public static List<string> EventsOf(ReplicatedState state) =>
    [
        .. state.Context.Get<EventStore>().AllTopics.SelectMany(topic => topic.Log.Between(topic.Log.First, topic.Log.Last)
            .Select(SampleBatches.TextOf)
            .Prepend($"{topic.Name} {topic.Log.First} {topic.Log.Last} {topic.Log.Count} {topic.Log.Bytes}")),
    ];

    public void Apply()
    {
        foreach (var command in log.Skip((int)State.Applied.Index.Value))
        {
            Assert.Null(State.Apply(new(new(1), State.Applied.Index.Next), command).Rejection);
        }
    }

    public void Snapshot(bool filesEvents = true)
    {
        Apply();
        Dictionary<EventChunk, ChunkPlace> places = [];
        new EventFiles(Folder).Write(filesEvents ? State.EventArchive.Plan(atLeastBytes: 256) : [], places);
        State.EventArchive.Moved(places);
        EventFile[] files = [.. State.EventArchive.Files.Cast<EventFile>()];
        using var cursor = State.BeginSnapshotBeside(files);
        using var part = new SnapshotFiles(Folder).Write(new(State.Applied));
        part.Append(EventManifest.Encode(files));
        while (cursor.Next() is { } block)
        {
            var hides = HidesErasures && files.Length > 0 && StateFormat.KindOf(block) == StateFormat.Block.End;
            part.Append(hides ? [.. block.Span[..^1], 0] : block.Span);
        }

        var own = part.Complete(new(State.Applied), State.Configuration);
        KeepOnly(own with { Size = own.Size + files.Sum(file => file.Length) });
    }

    /// <summary>Replaces the state with another member's newest snapshot.</summary>
    /// <returns>False if the transfer was interrupted after <paramref name="maxBytes"/>.</returns>
    public bool Receive(FilingMember sender, long maxBytes = long.MaxValue)
    {
        var info = sender.Newest!;
        using var source = new SnapshotSource(sender.Folder, info.Id, file => Assert.Fail($"{file.Name} is damaged"));
        using var receiver = new SnapshotReceiver(Folder, info, new(Folder, Unconfirmed));
        while (receiver.Length < info.Size && receiver.ReceivedBytes < maxBytes)
        {
            receiver.Take(receiver.Length, source.Read(receiver.Length, (int)Math.Min(PieceBytes, info.Size - receiver.Length)));
        }

        ReceivedBytes = receiver.ReceivedBytes - new SnapshotFiles(sender.Folder).Open(info.Id).Length;
        receiver.Flush();
        if (receiver.Complete() is not { } stored)
        {
            new EventFiles(Folder).Prune([]);
            return false;
        }

        KeepOnly(stored);
        Restart(new(1));
        return true;
    }

    public void Restart(Random random)
    {
        Folder.Crash(random);
        var (info, state) = new SnapshotFiles(Folder).Load(Newest!.Id);
        Assert.True(info.IsSameFile(Newest));
        State = state;
    }

    private void KeepOnly(SnapshotInfo info)
    {
        Newest = info;
        new SnapshotFiles(Folder).Prune([info.Id, info.Id], info.Id);
        ReceivedBatches.ForgetThrough(Folder, info.Last.Index.Value);
        new EventFiles(Folder).Prune([]);
    }
}
