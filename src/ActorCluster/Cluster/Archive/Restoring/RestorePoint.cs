using System.Globalization;

namespace ActorCluster.Archive.Restoring;

/// <summary>The last entry to restore, or the last time. Without either, it is the archive's end.</summary>
internal sealed record RestorePoint(long? Index = null, long? UnixMs = null)
{
    public static RestorePoint Latest { get; } = new();

    /// <summary>Whether an earlier state will do if the point cannot be reached.</summary>
    public bool AllowsEarlier { get; init; }

    public static string TimeText(long unixMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(unixMs).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    public override string ToString() => this switch
    {
        { Index: { } index } => $"entry {index}",
        { UnixMs: { } time } => TimeText(time),
        _ => "the archive's end",
    };
}

/// <summary>The archive has no base for a point, or its log does not lead there.</summary>
internal sealed class UnreachablePointException(string space, RestorePoint point, string reason) : IOException(
    $"space '{space}' cannot be restored to {point}: {reason}. 'archive list' shows the ranges, and --partial takes what there is")
{
    public string Reason => reason;
}
