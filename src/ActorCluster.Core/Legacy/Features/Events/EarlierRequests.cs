using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Legacy.Events;

/// <summary>Reads the request IDs of a stream's events from before format 12: one page, backwards from a version.</summary>
internal sealed record EarlierRequestsQuery(string Topic, string Key, long Through) : RuleQuery
{
    private const int MaxEvents = 10_000;

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var topic = context.Get<EventStore>().TopicOf(Topic);
        var keys = topic.Keys;
        var log = topic.Log.Freeze();
        var after = Math.Max(0, Through - MaxEvents);
        return (new DeferredResult(context.Store, rows => (Read(rows), null)) { IsBrief = true }, null);

        EarlierRequests Read(IStoreReader rows)
        {
            var hashes = StreamRequests.HashesOf(Topic, keys.Read(rows, log, Key, after + 1, Through, isBackwards: false));
            return new(new(Topic, Key, after, Through, keys.OffsetIn(rows, Key, Through), [.. hashes]));
        }
    }
}

internal sealed record EarlierRequests(IndexRequests Page) : QueryResult;

/// <summary>Adds such a page to the index of <see cref="StreamRequests"/>, unless that has it, or the stream was erased since.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Key">The key.</param>
/// <param name="After">The version before the page.</param>
/// <param name="Through">The page's last version.</param>
/// <param name="Offset">The offset of that version's event.</param>
/// <param name="Hashes">The page's requests.</param>
internal sealed record IndexRequests(string Topic, string Key, long After, long Through, long Offset, IReadOnlyList<byte[]> Hashes)
    : RuleOperation, IHandCoded
{
    int IHandCoded.Kind => LogKind.IndexRequests;

    public static IndexRequests Decode(ReadOnlyMemory<byte> bytes) => ChangeCoding.Whole(bytes, static (ref from) => new IndexRequests(
        from.Text(), from.Text(), from.Number(), from.Number(), from.Number(), from.List(static (ref each) => each.Bytes().ToArray())));

    void IHandCoded.Write(RecordWriter writer)
    {
        writer.Text(Topic);
        writer.Text(Key);
        writer.Numbers(After, Through, Offset);
        writer.List(Hashes, static (to, hash) => to.Bytes(hash));
    }

    public override Rejection? Check(RuleContext context) => null;

    public override OperationResult Apply(RuleContext context)
    {
        var store = context.Store;
        var keys = context.Get<EventStore>().TopicOf(Topic).Keys;
        if (Through > 0 && StreamRequests.MissingThrough(store, Topic, Key) == Through && keys.OffsetOf(Key, Through) == Offset)
        {
            foreach (var hash in Hashes)
            {
                StreamRequests.Add(store, Topic, Key, hash);
            }

            store.PutNumbers(EventTables.Versions, StreamRequests.KeyOf(Topic, Key), keys.VersionOf(Key), After);
        }

        return new StreamChanged(0);
    }
}
