using ActorCluster.Background;
using ActorCluster.Backups.Incremental;
using ActorCluster.Settings;

namespace ActorCluster.Backups;

/// <summary>Writes a node's backups at an interval. Each node has its own subfolder, so nodes need no coordination.</summary>
internal sealed class ScheduledBackups(IReplica log, ReplicaGroup group, SideDataReader sideData, BackupSettings settings)
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    private BackupFolder _folder = new(Path.Combine(settings.Folder, log.Name.Name));
    private long _lastGoodUnixMs;
    private DateTimeOffset _lastSaved;
    private volatile string[] _missing = [];

    /// <summary>The time since the last complete backup began; since 1970 if there is none, so that an alert fires.</summary>
    public TimeSpan Age => DateTimeOffset.UtcNow - DateTimeOffset.FromUnixTimeMilliseconds(Volatile.Read(ref _lastGoodUnixMs));

    public bool HasSaved => Volatile.Read(ref _lastGoodUnixMs) > 0;

    /// <summary>True while the node has damaged data, of which an old backup may be the last copy.</summary>
    public Func<bool> KeepsAll { get; init; } = () => false;

    public BackgroundTask Declaration => new("the scheduled backup", TaskRole.ServingReplica, RunAsync)
    {
        Subject = $"to {settings.Folder}",
        Retry = new(Limited(settings.Every), Limited(settings.Every)),
        WarnAfter = TimeSpan.Zero,
    };

    public IEnumerable<string> Warnings(bool withCauses) => _missing is [_, ..] spaces
        ? [$"the last scheduled backup lacks {(withCauses ? $"these spaces: {string.Join(", ", spaces)}" : "some spaces")}"]
        : [];

    internal async Task SaveIfDueAsync(CancellationToken cancellation = default)
    {
        var now = DateTimeOffset.UtcNow;
        var local = await log.CatchUpAsync(Consistency.Local, cancellation);
        _folder = await BackupFolder.ClaimAsync(Path.Combine(settings.Folder, log.Name.Name), group.ClusterId, local.Applied, cancellation);
        ReadFolder(now);
        if (now - _lastSaved < settings.Every)
        {
            return;
        }

        await log.CatchUpAsync(Consistency.Linearizable, cancellation);
        await _folder.SaveAsync(now, KeepsAll() ? int.MaxValue : settings.Keep, draft => WriteAsync(draft, cancellation), cancellation);
        ReadFolder(now);
        _lastSaved = now;
    }

    private static TimeSpan Limited(TimeSpan pause) => TimeSpan.FromTicks(Math.Clamp(pause.Ticks, 0, LongestPause.Ticks));

    private async Task<WrittenBackup> WriteAsync(BackupDraft draft, CancellationToken cancellation)
    {
        var side = await sideData.ReadAsync(cancellation, draft: draft);
        if (side.Gaps.Count > 0)
        {
            throw new IOException(side.Warning);
        }

        var writer = await draft.BeginAsync(group.ClusterId);
        await BackupWriter.WriteAsync(log, writer.WriteAsync, side.Records, writer.AddAsync, group.Ancestry);
        return new(await writer.CompleteAsync(), writer.Beginning.Applied.Index, [.. side.MissingSpaces.Select(space => space.Name)]);
    }

    private void ReadFolder(DateTimeOffset now)
    {
        Volatile.Write(ref _lastGoodUnixMs, _folder.NewestUntil(now, withAllSpaces: true)?.ToUnixTimeMilliseconds() ?? 0);
        _lastSaved = _folder.NewestUntil(now) ?? DateTimeOffset.UnixEpoch;
        _missing = _folder.MissingUntil(now);
    }

    private async Task<NextRun> RunAsync(CancellationToken cancellation)
    {
        await SaveIfDueAsync(cancellation);
        return NextRun.After(Limited(settings.Every - (DateTimeOffset.UtcNow - _lastSaved)));
    }
}
