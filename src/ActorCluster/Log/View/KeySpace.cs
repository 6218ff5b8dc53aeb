using ActorCluster.Core.Kv;

namespace ActorCluster.View;

/// <summary>
/// How much room the keys take. Each node refuses its own clients' puts before they reach the log, so the quota is no part of the
/// replicated state, and its alarm ends as soon as there is room.
/// </summary>
/// <param name="Bytes">The size of all kept versions.</param>
/// <param name="Alarms">The alarms that clients have raised.</param>
internal sealed record KeySpace(long Bytes, IReadOnlyList<KeyAlarm> Alarms)
{
    /// <summary>Whether <see cref="Bytes"/> includes compacted versions.</summary>
    public bool IsCompactionWaiting { get; init; }

    /// <summary>Completes when the compacted versions are removed.</summary>
    public Task WhenCompacted { get; init; } = Task.CompletedTask;

    /// <summary>Only the compaction of a later revision frees these, and without puts there may never be one.</summary>
    public long CompactedDeletionBytes { get; init; }

    /// <summary>What the quota counts.</summary>
    public long CountedBytes => Bytes - CompactedDeletionBytes;

    private string Remedy => IsCompactionWaiting ? "a compaction is still freeing room" : "delete keys and compact";

    public bool Exceeds(KeyRoom room) => CountedBytes > room.Bytes;

    /// <summary>Why puts are refused, and what to do; null if they are taken.</summary>
    public string? Problem(KeyRoom room) =>
        Exceeds(room) ? $"puts are refused: the keys take {CountedBytes} bytes and {NameOf(room)}; {Remedy}"
        : Alarms.Any(alarm => alarm.Kind == (int)Kv.Wire.AlarmType.Corrupt)
            ? "puts are refused: a CORRUPT alarm is raised; repair the member in 'actorcluster alarm list', then run 'alarm disarm'"
        : Alarms.Count > 0 ? "puts are refused: a client has raised an alarm; 'actorcluster alarm disarm' clears it"
        : null;

    public string? EarlyWarning(KeyRoom room) => FillLevel.IsHigh(CountedBytes, room.Bytes)
        ? $"the keys take more than {FillLevel.WarningPercent} % of their quota of {room.Bytes} bytes; {Remedy}"
        : null;

    private static string NameOf(KeyRoom room) => room.QuotaBytes > 0
        ? $"actorcluster.keys.quota-bytes is {room.QuotaBytes}"
        : $"may take two fifths of this node's heap, which is limited to {room.HeapBytes >> 20} MiB";
}
