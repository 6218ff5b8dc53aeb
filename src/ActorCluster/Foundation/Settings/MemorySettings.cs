namespace ActorCluster.Settings;

/// <summary>What clients may take of the heap: <c>actorcluster.memory</c> in reference.conf.</summary>
/// <param name="TransferBytes">For each kind of large transfers.</param>
/// <param name="AnswerBytes">For one answer that is built whole.</param>
/// <param name="FullPercent">With so much of the heap in use, events and sagas are refused; 0: never.</param>
internal sealed record MemorySettings(long TransferBytes, long AnswerBytes, int FullPercent)
{
    private const int MinBytes = 16 << 10;
    private const long MaxTextBytes = 256L << 20;

    /// <summary>For programs that make their settings themselves.</summary>
    public static MemorySettings Unlimited { get; } = new(long.MaxValue, long.MaxValue, 0);

    /// <summary>For the things that clients create, in all replicas.</summary>
    public long StateBytes { get; private init; } = long.MaxValue / 2;

    /// <summary>For the logs and caches of all replicas.</summary>
    public long BufferBytes { get; private init; } = long.MaxValue;

    /// <summary>Of keys and values in JSON, which takes about ten times as much memory while it is made.</summary>
    public long JsonBytes => Math.Min(MaxTextBytes, AnswerBytes / 10);

    /// <summary>Of the texts and blobs in an SQL query's rows, which are there as UTF-16 and then as JSON.</summary>
    public long RowBytes => Math.Min(MaxTextBytes, AnswerBytes / 6);

    public static MemorySettings Read(SettingsReader reader) => new(
        reader.OptionalSize("transfer-bytes", MinBytes) ?? HeapLimit.Bytes / 8,
        reader.OptionalSize("answer-bytes", MinBytes) ?? HeapLimit.Bytes / 4,
        reader.Integer("full-percent", 0, 100))
    {
        StateBytes = reader.OptionalSize("state-bytes", MinBytes) ?? HeapLimit.Bytes / 4,
        BufferBytes = reader.OptionalSize("buffer-bytes", MinBytes) ?? HeapLimit.Bytes / 5,
    };
}
