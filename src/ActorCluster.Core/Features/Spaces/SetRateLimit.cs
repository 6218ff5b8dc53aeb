using ActorCluster.Core.Formats;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Spaces;

/// <summary>Changes a space's rate limit. A part that is null stays as it is. A space that does not exist is ignored.</summary>
internal sealed record SetRateLimit(string Name, long? WritesPerSecond, long? BytesPerSecond) : RuleOperation, IHandCoded
{
    public int Kind => LogKind.SetRateLimit;

    public static SetRateLimit Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        var operation = new SetRateLimit(reader.Text(), ReadPart(ref reader), ReadPart(ref reader));
        return reader.IsAtEnd ? operation : throw new FormatException("a rate limit has an unknown part");
    }

    public void Write(RecordWriter writer)
    {
        writer.Text(Name);
        WritePart(writer, WritesPerSecond);
        WritePart(writer, BytesPerSecond);
    }

    /// <summary>A check cannot require the space, because the same command may create it.</summary>
    public override Rejection? Check(RuleContext context) =>
        WritesPerSecond < 0 || BytesPerSecond < 0 ? new(RejectionReason.Invalid, "a rate limit cannot be negative") : null;

    public override OperationResult Apply(RuleContext context) => SpaceTable.Find(context.Store, Name) is { RateLimit: var old }
        ? SpaceTable.PutRateLimit(context, Name, new(WritesPerSecond ?? old.WritesPerSecond, BytesPerSecond ?? old.BytesPerSecond))
        : PlanChanged.Instance;

    private static long? ReadPart(ref CompactReader reader) => reader.Flag() ? reader.Number() : null;

    private static void WritePart(RecordWriter writer, long? part)
    {
        writer.Flag(part is not null);
        if (part is { } value)
        {
            writer.Number(value);
        }
    }
}
