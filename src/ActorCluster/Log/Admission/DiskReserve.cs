using System.Collections.Concurrent;
using ActorCluster.Core;
using ActorCluster.Settings;

namespace ActorCluster.Admission;

internal enum DiskLevel
{
    Roomy,
    RefusesEvents,
    RefusesGrowth,
    RefusesLargeResults,
}

/// <summary>
/// Keeps part of the disk free for deletions, acknowledgements, elections, and the snapshots that free space. Growth is refused if this
/// node's disk is low, or those of so many members that the rest, as far as they answer, are no majority. Thread-safe.
/// </summary>
/// <param name="view">Provides the members.</param>
/// <param name="measure">Returns the disk's size and free space.</param>
/// <param name="time">Ages the other members' reports.</param>
internal sealed class DiskReserve(NodeView view, Func<DiskSpace?> measure, TimeProvider time)
{
    private const long MaxReserveBytes = 256 << 20;
    private const long MaxCompactionBytes = 1 << 30;
    private const int ReportCountsMs = 4000;

    private readonly ConcurrentDictionary<NodeId, (DiskLevel Level, long UntilMs)> _peers = [];
    private readonly ConcurrentDictionary<NodeId, long> _silentUntilMs = [];
    private readonly Lock _measuring = new();
    private volatile DiskLevel _own;
    private volatile DiskLevel _ofMajority;
    private long _bytesUntilMeasurement;

    public DiskLevel Own => _own;

    /// <summary>Measures the free space now; the largest number if it is unknown.</summary>
    public long FreeBytes => measure()?.FreeBytes ?? long.MaxValue;

    /// <summary>Measures how much can be written before publishes are refused; the largest number if it is unknown.</summary>
    public long SpareBytes =>
        measure() is var (total, unused) ? unused - ReserveOf(total) - Math.Min(StoreBytes, MaxCompactionBytes) : long.MaxValue;

    public bool IsAnyPeerLow => _peers.Keys.Any(member => LevelOf(member) != DiskLevel.Roomy);

    /// <summary>The size of the store. Its compactions write new files before they delete the old ones.</summary>
    public long StoreBytes { get; set; }

    /// <summary>The bytes of admitted commands that may not be on the disk yet.</summary>
    public Func<long> BytesInFlight { get; init; } = () => 0;

    /// <summary>Shortens the journal on a small disk, so that the next snapshot fits in the reserve.</summary>
    public static NodeSettings Fit(NodeSettings settings)
    {
        var (most, log) = (DiskSpace.Of(settings.DataDirectory)?.TotalBytes / 32 ?? long.MaxValue, settings.Raft.Compaction);
        log = log with { TailBytes = Math.Min(log.TailBytes, most), HeldBytes = Math.Min(log.HeldBytes / 4, most) * 4 };
        return settings with
        {
            Snapshot = settings.Snapshot with { Bytes = Math.Min(settings.Snapshot.Bytes, most) },
            Raft = settings.Raft with { Compaction = log },
        };
    }

    /// <summary>Counts a command, and measures the more often the nearer the reserve is.</summary>
    public void Count(int bytes)
    {
        if (Interlocked.Add(ref _bytesUntilMeasurement, -bytes) < 0)
        {
            Measure();
        }
    }

    /// <summary>Why a command with these limits is refused; null if it is not.</summary>
    public string? ProblemOf(Limits limits) =>
        limits.HasFlag(Limits.Reserve) ? ProblemAt(DiskLevel.RefusesEvents, "publishes are")
        : limits.HasFlag(Limits.Storage) ? ProblemAt(DiskLevel.RefusesGrowth, "new data is")
        : limits.HasFlag(Limits.Overdraft) ? ProblemAt(DiskLevel.RefusesLargeResults, "large results of running work are")
        : null;

    public void Hear(NodeId member, DiskLevel level) => _peers[member] = (level, time.NowMs + ReportCountsMs);

    /// <summary>While a member is down, every write needs the disks of the others.</summary>
    public void NoteReply(NodeId member, bool isSilent) => _silentUntilMs[member] = isSilent ? time.NowMs + ReportCountsMs : 0;

    public void Measure()
    {
        using var locked = _measuring.EnterScope();
        var (total, unused) = measure() ?? new(long.MaxValue, long.MaxValue);
        var reserve = ReserveOf(total);
        unused -= 2 * BytesInFlight();
        var free = unused - Math.Min(StoreBytes, MaxCompactionBytes);
        _own = unused < reserve / 4 ? DiskLevel.RefusesLargeResults
            : free < reserve / 2 ? DiskLevel.RefusesGrowth
            : free < reserve ? DiskLevel.RefusesEvents
            : DiskLevel.Roomy;
        _ofMajority = Enum.GetValues<DiskLevel>().Skip(1).LastOrDefault(LeavesNoMajority);
        Volatile.Write(ref _bytesUntilMeasurement, Math.Max(free - reserve, reserve / 4) / 32);
    }

    private static long ReserveOf(long totalBytes) => Math.Min(totalBytes / 4, MaxReserveBytes);

    private DiskLevel LevelOf(NodeId member) =>
        _peers.TryGetValue(member, out var peer) && time.NowMs <= peer.UntilMs ? peer.Level : DiskLevel.Roomy;

    private bool LeavesNoMajority(DiskLevel level) => _peers.Keys.Any(member => LevelOf(member) >= level)
        && !view.Member.Configuration.IsQuorum(
            member => LevelOf(member) < level && _silentUntilMs.GetValueOrDefault(member) <= time.NowMs);

    private string? ProblemAt(DiskLevel level, string what) => _own < level && _ofMajority < level
        ? null
        : $"{what} refused because {(_own >= level ? "this node's disk is" : "other members' disks are")} nearly full: "
            + "delete topics, delete and compact keys, or add space; writes then resume by themselves";
}
