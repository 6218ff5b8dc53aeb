namespace ActorCluster.Formatting;

/// <summary>Formats a limit in bytes for a message.</summary>
internal static class SizeText
{
    /// <summary>Rounds down, by at most 10%.</summary>
    public static string Of(long bytes) =>
        bytes >= 10 << 20 || (bytes > 0 && bytes % (1 << 20) == 0) ? $"{bytes >> 20} MiB"
        : bytes >= 10 << 10 ? $"{bytes >> 10} KiB"
        : $"{bytes} bytes";
}
