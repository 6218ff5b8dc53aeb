namespace ActorCluster.Core.Overload;

/// <summary>
/// Limits the writes that are on their way through the log, so that each takes about <paramref name="target"/>. In one round trip, fast
/// writes at most double the window, and slow ones at most halve it. Each round trip also adds a fixed amount, so windows that compete for
/// a leader or a processor converge to the same size.
/// </summary>
internal sealed class WriteWindow(TimeSpan target)
{
    /// <summary>A write costs about as much as this many further bytes.</summary>
    private const int BytesPerWrite = 2 << 10;

    private const int InitialBytes = 4 << 20;
    private const int AddedBytes = 256 << 10;
    private const int MinBytes = 2 * AddedBytes;

    public double Bytes { get; private set; } = InitialBytes;

    public long UsedBytes { get; private set; }

    public bool HasRoom => UsedBytes < Bytes;

    public void Take(int size) => UsedBytes += size + BytesPerWrite;

    /// <param name="size">The write's size.</param>
    /// <param name="took">Null if the write was not applied, and so says nothing about the log's speed.</param>
    public void Return(int size, TimeSpan? took)
    {
        var weight = size + BytesPerWrite;
        if (took is { } time)
        {
            // A window that is hardly used has not proved its size.
            var growth = Math.Clamp(1 - (time / target) + (AddedBytes / Bytes), -0.5, UsedBytes >= Bytes / 4 ? 1 : 0);
            Bytes = Math.Max(MinBytes, Bytes + (weight * growth));
        }

        UsedBytes -= weight;
    }
}
