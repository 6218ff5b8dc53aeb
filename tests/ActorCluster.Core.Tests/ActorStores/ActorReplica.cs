using ActorCluster.Core.ActorStores;
using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;

namespace ActorCluster.Core.Tests.ActorStores;

/// <summary>A state with event files in memory, which counts what is read from them.</summary>
internal sealed class ActorReplica
{
    public const string Store = "s";
    public static readonly SnapshotRange AnySnapshot = new(0, long.MaxValue, 0, long.MaxValue);

    public ReplicatedState State { get; private set; } = new();

    public ActorLimits Limits { get; set; }

    public long Reads { get; set; }

    public long BytesRead { get; set; }

    public long FileBytes => State.EventArchive.Files.Sum(file => file.Length);

    public static byte[] Drain(StateCursor cursor)
    {
        using (cursor)
        {
            var bytes = new MemoryStream();
            while (cursor.Next() is { } block)
            {
                bytes.Write(block.Span);
            }

            return bytes.ToArray();
        }
    }

    public ActorRefusal? Apply(ActorChange change)
    {
        var id = new EntryId(new Term(1), State.Applied.Index.Next);
        return ((ActorsChanged)State.Apply(id, new Command(0, [new ChangeActors(Store, [change], Limits)])).Results[0]).Refusals[0];
    }

    public ActorPage Page(ActorQuery query) => (ActorPage)State.Ask(query).Result!;

    public List<ActorEvent> OfId(string id, int max = 1000) => Events(range => new EventsOfIdQuery(Store, id, range), max);

    public List<ActorEvent> OfTag(string? tag, int max = 1000) => Events(range => new EventsOfTagQuery(Store, tag, range), max);

    public FoundSnapshot Snapshot(string id, int part = 1) =>
        (FoundSnapshot)State.Ask(new ActorSnapshotQuery(Store, id, AnySnapshot, part)).Result!;

    public void File() => File(State.EventArchive, State.EventArchive.Plan(atLeastBytes: 1));

    public void File(EventArchive archive, IEnumerable<EventChunk> chunks)
    {
        var file = new MemoryFile(this);
        archive.Moved(chunks.ToDictionary(chunk => chunk, chunk => file.Append(chunk.Content())));
    }

    /// <summary>Moves chunks to files in the middle of it, as a node does with a large backup.</summary>
    public void Load(ReadOnlyMemory<byte> bytes, IReadOnlyList<IEventFile> files)
    {
        var loader = new StateLoader { EventFiles = files };
        for (var (step, needed) = (1, loader.Needed); !loader.IsComplete; (step, needed) = (step + 1, loader.Needed))
        {
            loader.Take(bytes[..needed]);
            bytes = bytes[needed..];
            if (step == 11)
            {
                File(loader.EventArchive, loader.EventArchive.InMemory());
            }
        }

        State = loader.State;
    }

    private List<ActorEvent> Events(Func<PageRange, ActorQuery> query, int max)
    {
        List<ActorEvent> events = [];
        for (var page = new ActorPage(0, 1); page.Next < page.End; events.AddRange(page.Events))
        {
            page = Page(query(new PageRange(page.Next, long.MaxValue, max)));
        }

        return events;
    }

    private sealed class MemoryFile(ActorReplica replica) : IEventFile
    {
        private readonly MemoryStream _bytes = new();

        public long Length => _bytes.Length;

        public ChunkPlace Append(ReadOnlyMemory<byte> chunk)
        {
            _bytes.Write(chunk.Span);
            return new ChunkPlace(this, Length - chunk.Length, chunk.Length);
        }

        public ReadOnlyMemory<byte> Read(long position, int length)
        {
            (replica.Reads, replica.BytesRead) = (replica.Reads + 1, replica.BytesRead + length);
            return _bytes.GetBuffer().AsMemory((int)position, length);
        }

        public IDisposable Hold() => Stream.Null;
    }
}
