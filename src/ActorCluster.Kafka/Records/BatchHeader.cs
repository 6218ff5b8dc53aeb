namespace ActorCluster.Kafka.Records;

/// <summary>What stands before the records of a batch in format 2.</summary>
/// <param name="Offset">Of the first record.</param>
/// <param name="Length">Of all that follows this field.</param>
/// <param name="LeaderEpoch">Not used.</param>
/// <param name="Format">2.</param>
/// <param name="Checksum">The CRC-32C of all that follows this field.</param>
/// <param name="Attributes">The compression and flags.</param>
/// <param name="LastDelta">A consumer goes on after this offset, even if its record is missing.</param>
/// <param name="UnixMs">The records' timestamps are relative to this one.</param>
/// <param name="MaxUnixMs">The highest timestamp.</param>
/// <param name="Producer">Negative unless it is idempotent.</param>
/// <param name="Epoch">The producer's.</param>
/// <param name="Sequence">Of the first record.</param>
/// <param name="Count">Of the records.</param>
internal sealed record BatchHeader(
    long Offset, int Length, int LeaderEpoch, sbyte Format, int Checksum, short Attributes, int LastDelta, long UnixMs, long MaxUnixMs,
    long Producer, short Epoch, int Sequence, int Count)
{
    public const int Bytes = 61;
    public const int LengthEnd = 12;
    public const int FormatAt = 16;
    public const int ChecksumAt = 17;
    public const int ChecksumEnd = 21;

    public int Compression => Attributes & 0x7;

    public bool IsOfTransaction => (Attributes & 0x30) != 0;
}
