using ActorCluster.Archive.Objects;

namespace ActorCluster.Archive.Writing;

/// <summary>What a node knows of a history. Followers copy it from the leader. It is not in the log, which would need an upload.</summary>
internal sealed record ArchiveProgress
{
    /// <summary>The chain's last entry.</summary>
    public long Archived { get; init; }

    /// <summary>A restore gives the data as of this entry. Any entries between it and <see cref="Archived"/> are no commands.</summary>
    public long Restorable { get; init; }

    /// <inheritdoc cref="LogObject.MissingThrough"/>
    public long MissingThrough { get; init; }

    /// <inheritdoc cref="LogObject.GapUnixMs"/>
    public long GapUnixMs { get; init; }

    /// <inheritdoc cref="LogObject.LastCommand"/>
    public long LastCommand { get; init; }

    /// <inheritdoc cref="LogObject.DamagedThrough"/>
    public long DamagedThrough { get; init; }

    public BaseName? NewestBase { get; init; }

    /// <summary>The weight of the entries that a restore would replay, as far as running nodes have counted them.</summary>
    public long BytesSinceBase { get; init; }

    /// <summary>Counts the chunks of bases, to show that the upload of a large one advances.</summary>
    public long StoredChunks { get; init; }

    /// <summary>When retention next has something to delete.</summary>
    public long PruneAtUnixMs { get; init; }

    public bool NeedsBase() => NewestBase is null || NewestBase.Index < MissingThrough;

    public bool ReplaysOverDamage() => NewestBase?.Index < Math.Min(DamagedThrough, LastCommand);
}

/// <summary>Holds one history's progress at a node, also while its space sleeps. Thread-safe.</summary>
internal sealed class ProgressTracker(TimeProvider time)
{
    private readonly Lock _gate = new();
    private volatile ArchiveProgress _progress = new();
    private volatile Func<long> _applied = () => 0;
    private long _completeAtMs = time.NowMs;

    public ArchiveProgress Progress => _progress;

    public bool IsBehind => _applied() > _progress.Restorable;

    /// <summary>No write that a restore would lack is older than this.</summary>
    public TimeSpan Lag => IsBehind ? TimeSpan.FromMilliseconds(Math.Max(1, SinceCompleteMs)) : TimeSpan.Zero;

    public long SinceCompleteMs => time.NowMs - Volatile.Read(ref _completeAtMs);

    /// <summary>Follows a replica that starts.</summary>
    public void Attach(Func<long> applied)
    {
        NoteComplete((long)Lag.TotalMilliseconds);
        var before = _applied();
        _applied = () => Math.Max(before, applied());
    }

    /// <summary>A space sleeps with a backlog only if it is late. Otherwise any further entry is from a last election.</summary>
    public void Detach(bool isLate)
    {
        var applied = isLate ? _applied() : 0;
        _applied = () => applied;
    }

    public void NoteComplete(long agoMs) => Volatile.Write(ref _completeAtMs, time.NowMs - agoMs);

    public void Update(Func<ArchiveProgress, ArchiveProgress> change)
    {
        lock (_gate)
        {
            _progress = change(_progress);
        }
    }
}
