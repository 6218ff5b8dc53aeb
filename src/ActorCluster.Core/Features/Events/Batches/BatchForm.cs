using ActorCluster.Core.Records;

namespace ActorCluster.Core.Events.Batches;

/// <summary>Decompresses Kafka records. The node supplies it, because the rules reference no library.</summary>
internal delegate ReadOnlyMemory<byte> Unpacker(int codec, ReadOnlyMemory<byte> packed, int unpackedBytes);

/// <summary>
/// The encoding of a <see cref="BatchPiece"/>, with the facts that its bytes lack.
/// <code>
/// form := 0 traceparent tracestate | 1 base-timestamp max-timestamp first-delta codec unpacked-bytes
/// </code>
/// </summary>
internal abstract record BatchForm
{
    public static BatchForm Read(ref CompactReader reader, Unpacker? unpack) => reader.Flag()
        ? new KafkaForm(reader.Number(), reader.Number(), (int)reader.Number(), (int)reader.Number(), (int)reader.Number(), unpack)
        : PublishedForm.Of(TraceContext.Parse(reader.Text(), reader.Text()));

    public abstract IReadOnlyList<NewEvent> Decode(ReadOnlyMemory<byte> content, int count);

    public abstract void Write(RecordWriter writer);
}

/// <summary>The event fields of a block of <see cref="PublishCoding"/>.</summary>
internal sealed record PublishedForm(TraceContext? Trace) : BatchForm
{
    public static readonly PublishedForm Untraced = new(Trace: null);

    public static PublishedForm Of(TraceContext? trace) => trace is null ? Untraced : new(trace);

    public override IReadOnlyList<NewEvent> Decode(ReadOnlyMemory<byte> content, int count) => PublishCoding.DecodeEvents(content, count);

    public override void Write(RecordWriter writer)
    {
        writer.Flag(false);
        writer.Text(Trace?.Parent ?? "");
        writer.Text(Trace?.State ?? "");
    }
}

/// <summary>Records of <see cref="KafkaRecords"/>.</summary>
/// <param name="BaseUnixMs">Their timestamps are relative to this one.</param>
/// <param name="MaxUnixMs">Their highest timestamp.</param>
/// <param name="FirstDelta">How many records of the producer's batch come before them.</param>
/// <param name="Codec">Kafka's number of the compression; 0 for none.</param>
/// <param name="UnpackedBytes">The length of compressed records without their compression.</param>
/// <param name="Unpack">Needed for compressed records.</param>
internal sealed record KafkaForm(
    long BaseUnixMs, long MaxUnixMs, int FirstDelta, int Codec = 0, int UnpackedBytes = 0, Unpacker? Unpack = null) : BatchForm
{
    public ReadOnlyMemory<byte> Unpacked(ReadOnlyMemory<byte> content) => Codec == 0 ? content : Unpack!(Codec, content, UnpackedBytes);

    public override IReadOnlyList<NewEvent> Decode(ReadOnlyMemory<byte> content, int count) =>
        KafkaRecords.Decode(Unpacked(content), count, BaseUnixMs);

    public override void Write(RecordWriter writer) => writer.Numbers(1, BaseUnixMs, MaxUnixMs, FirstDelta, Codec, UnpackedBytes);
}
