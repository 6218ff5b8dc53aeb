using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka;

/// <summary>
/// Keeps Kafka clients from creating a missing topic by using it, for a while. When Kafka Connect may not create a compacted topic, it
/// assumes that the topic exists, and asks any node for its metadata. That would create the topic without compaction, and Connect would
/// reject it at every later start.
/// </summary>
internal sealed record ReserveTopic(string Topic) : KafkaOperation, IHandCoded
{
    public const long LastsMs = 10 * 60 * 1000;
    public const int MaxTopics = 100;

    /// <summary>One row, with the latest topics and the times of their reservations.</summary>
    private static readonly Table Reserved = new(234);

    public int Kind => LogKind.ReserveTopic;

    private static ReadOnlySpan<byte> Key => [0];

    public static ReserveTopic Decode(ReadOnlyMemory<byte> bytes) =>
        ChangeCoding.Whole(bytes, static (ref from) => new ReserveTopic(from.Text()));

    public static IEnumerable<(string Topic, long AtUnixMs)> Current(IStoreReader rows, long nowUnixMs)
    {
        if (rows.Get(Reserved, Key) is not { } row)
        {
            return [];
        }

        var reader = new CompactReader(row);
        var all = reader.List(static (ref from) => (Topic: from.Text(), AtUnixMs: from.Number()));

        // A reservation lies in the future after a wrong clock was set back.
        return all.Where(each => Math.Abs(nowUnixMs - each.AtUnixMs) < LastsMs);
    }

    public void Write(RecordWriter writer) => writer.Text(Topic);

    public override OperationResult Apply(RuleContext context)
    {
        if (Names.Check("topic", Topic) is not null || context.Topic(Topic).Exists)
        {
            return new Outcome();
        }

        var kept = Current(context.Store, context.NowUnixMs).Where(each => each.Topic != Topic).TakeLast(MaxTopics - 1).ToList();
        kept.Add((Topic, context.NowUnixMs));
        var row = new RecordWriter();
        row.List(kept, static (to, each) =>
        {
            to.Text(each.Topic);
            to.Number(each.AtUnixMs);
        });
        context.Store.Put(Reserved, Key, row.Written.Span);
        return new Outcome();
    }
}

internal sealed record IsReservedQuery(string Topic, long NowUnixMs) : KafkaQuery<bool>
{
    protected override QueryResult Find(RuleContext context) =>
        Now(ReserveTopic.Current(context.Store, Math.Max(NowUnixMs, context.NowUnixMs)).Any(each => each.Topic == Topic));
}
