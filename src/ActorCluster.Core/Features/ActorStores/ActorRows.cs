using System.Text;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.ActorStores;

/// <summary>
/// Reads the rows of one store of actors. Every key begins with the store's name, and an actor stands for its number.
/// <code>
/// Heads                            → last-offset actors last-slot bytes
/// Actors     id                    → see StoredActor
/// Ids        actor                 → id
/// Events     actor sequence-number → offset count tag… body
/// All        offset                → actor sequence-number
/// Tagged     tag offset            → the same
/// Snapshots  actor sequence-number → see StoredSnapshot
/// Parts      slot part             → data
/// </code>
/// </summary>
internal sealed class ActorRows(IStoreReader rows, string name)
{
    public static readonly Table Heads = new(48);
    public static readonly Table Actors = new(49);
    public static readonly Table Ids = new(50);
    public static readonly Table Events = new(51);
    public static readonly Table All = new(52);
    public static readonly Table Tagged = new(53);
    public static readonly Table Snapshots = new(54);
    public static readonly Table Parts = new(55);

    public static ActorEvent DecodeEvent(string id, long sequenceNr, ReadOnlyMemory<byte> record)
    {
        var reader = new CompactReader(record);
        return new ActorEvent(id, sequenceNr, reader.Number(), reader.Texts(), reader.Bytes());
    }

    public StoreKey Key() => new StoreKey().Text(name);

    public StoredActor? Find(string id) => rows.Get(Actors, Key().Text(id)) is { } row ? StoredActor.Decode(id, row) : null;

    public IEnumerable<string> IdsFrom(long number) =>
        Numbered(Ids, Key(), number - 1, long.MaxValue).Select(row => Encoding.UTF8.GetString(row.Value));

    public IEnumerable<string> Tags()
    {
        var (from, end) = (Key().Span.ToArray(), StoreKey.PrefixEnd(Key()));
        while (rows.Rows(Tagged, from, end).FirstOrDefault().Key is { } key)
        {
            from = StoreKey.PrefixEnd(key.AsSpan(..^sizeof(long)));
            yield return new StoreKeyReader(key.AsSpan(Key().Span.Length)).Text();
        }
    }

    public IEnumerable<(long Number, byte[] Value)> EventsOf(StoredActor actor, long after, long through) =>
        Numbered(Events, Key().Number(actor.Number), Math.Max(after, actor.Marks.DeletedThrough), through);

    /// <summary>The pointers to the events of a tag by offset; for null, to all events.</summary>
    public IEnumerable<(long Number, byte[] Value)> Pointers(string? tag, long after, long through, bool isDescending = false) =>
        Numbered(tag is null ? All : Tagged, tag is null ? Key() : Key().Text(tag), after, through, isDescending);

    public ActorEvent Follow(byte[] pointer)
    {
        var reader = new CompactReader(pointer);
        var (actor, sequenceNr) = (Key().Number(reader.Number()), reader.Number());
        var id = Encoding.UTF8.GetString(rows.Get(Ids, actor)!);
        return DecodeEvent(id, sequenceNr, rows.Get(Events, actor.Number(sequenceNr)));
    }

    /// <summary>The finished snapshots up to a sequence number, the newest first.</summary>
    public IEnumerable<StoredSnapshot> SnapshotsOf(StoredActor actor, long through = long.MaxValue) =>
        Numbered(Snapshots, Key().Number(actor.Number), null, through, true).Select(row => StoredSnapshot.Read(new(row.Value)));

    public IEnumerable<(long Number, byte[] Value)> PartsOf(StoredSnapshot snapshot, long after = 0) =>
        Numbered(Parts, Key().Number(snapshot.Slot), after, long.MaxValue);

    /// <summary>The rows whose keys are a prefix and a number.</summary>
    private IEnumerable<(long Number, byte[] Value)> Numbered(
        Table table, StoreKey prefix, long? after, long through, bool isDescending = false)
    {
        return rows.Rows(table, after is null ? prefix.Span.ToArray() : Past(after.Value), Past(through), isDescending)
            .Select(row => (new StoreKeyReader(row.Key.AsSpan(^sizeof(long))).Number(), row.Value));

        byte[] Past(long number) => [.. new StoreKey().Raw(prefix).Number(number).Span, 0];
    }
}
