using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Spaces;

/// <summary>Forwarding rules in the store and the log.</summary>
internal static class ForwardTable
{
    private const byte PutVerb = 1;
    private const byte DeleteVerb = 2;
    private const byte AdvanceVerb = 3;

    /// <summary>Topic, source space, source topic → <see cref="ForwardRule"/>.</summary>
    public static readonly HeapTable Rules = new(new(210), HeapKind.Forwards, RowBytes: 32 << 10, Factor: 4);

    public static ForwardRule? Find(IStoreReader store, ForwardRule like) =>
        store.Get(Rules.Table, KeyOf(like)) is { } row ? Read(row) : null;

    public static IEnumerable<ForwardRule> All(IStoreReader store) => store.Rows(Rules.Table, [], []).Select(row => Read(row.Value));

    public static void Put(RuleContext context, ForwardRule rule) => Rules.Put(context, KeyOf(rule), Write(rule).Written.Span);

    public static void Delete(RuleContext context, ForwardRule rule) => Rules.Delete(context, KeyOf(rule));

    public static ReadOnlyMemory<byte> Encode(ForwardOperation operation)
    {
        var writer = Write(operation.Rule);
        writer.Octet(operation switch { PutForward => PutVerb, DeleteForward => DeleteVerb, _ => AdvanceVerb });
        writer.Number((operation as AdvanceForward)?.From ?? 0);
        return writer.Written;
    }

    /// <exception cref="FormatException">The bytes are no such operation.</exception>
    public static ForwardOperation Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        var (rule, verb, from) = (Read(ref reader), reader.Octet(), reader.Number());
        return verb switch
        {
            PutVerb when reader.IsAtEnd => new PutForward(rule),
            DeleteVerb when reader.IsAtEnd => new DeleteForward(rule),
            AdvanceVerb when reader.IsAtEnd => new AdvanceForward(rule, from),
            _ => throw new FormatException("a change of a forwarding rule has an unknown part"),
        };
    }

    private static StoreKey KeyOf(ForwardRule rule) => new StoreKey().Text(rule.Topic).Text(rule.SourceSpace).Text(rule.SourceTopic);

    private static RecordWriter Write(ForwardRule rule)
    {
        var writer = new RecordWriter();
        Array.ForEach([rule.Topic, rule.SourceSpace, rule.SourceTopic], writer.Text);
        writer.Numbers(rule.SourceId, rule.Position, rule.PositionUnixMs);
        return writer;
    }

    private static ForwardRule Read(byte[] row) => FieldCoding.Decode(row, Read);

    private static ForwardRule Read(ref CompactReader reader) =>
        new(reader.Text(), reader.Text(), reader.Text(), reader.Number()) { Position = reader.Number(), PositionUnixMs = reader.Number() };
}
