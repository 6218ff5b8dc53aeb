using ActorCluster.Core.ActorStores;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;

namespace ActorCluster.Core.Tests.ActorStores;

/// <summary>A state with one store of actors.</summary>
internal sealed class ActorReplica
{
    public const string Store = "s";
    public static readonly SnapshotRange AnySnapshot = new(0, long.MaxValue, 0, long.MaxValue);

    public ReplicatedState State { get; private set; } = new();

    public ActorLimits Limits { get; set; }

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

    public void Load(ReadOnlyMemory<byte> bytes, Storage.IStore store)
    {
        var loader = new StateLoader(store);
        for (var needed = loader.Needed; !loader.IsComplete; needed = loader.Needed)
        {
            loader.Take(bytes[..needed]);
            bytes = bytes[needed..];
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
}
