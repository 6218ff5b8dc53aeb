using ActorCluster.Background;
using ActorCluster.Backups.Incremental;
using ActorCluster.Settings;

namespace ActorCluster.Backups;

/// <summary>Writes a node's backups at an interval. Each node has its own subfolder, so nodes need no coordination.</summary>
internal sealed class ScheduledBackups(IReplica log, SideDataReader sideData, BackupSettings settings)
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    private readonly BackupFolder _folder = new(Path.Combine(settings.Folder, log.Name.Name));
    private long _lastGoodUnixMs;
    private DateTimeOffset _lastSaved;
    private volatile string[] _missing = [];

    /// <summary>The time since the last complete backup began; since 1970 if there is none, so that an alert fires.</summary>
    public TimeSpan Age => DateTimeOffset.UtcNow - DateTimeOffset.FromUnixTimeMilliseconds(Volatile.Read(ref _lastGoodUnixMs));

    public BackgroundTask Declaration => new("the scheduled backup", TaskRole.ServingReplica, RunAsync)
    {
        Subject = $"to {settings.Folder}",
        Retry = new(Limited(settings.Every), Limited(settings.Every)),
        WarnAfter = TimeSpan.Zero,
    };

    public IEnumerable<string> Warnings(bool withCauses) => _missing is [_, ..] spaces
        ? [$"the last scheduled backup lacks {(withCauses ? $"these spaces: {string.Join(", ", spaces)}" : "some spaces")}"]
        : [];

    internal async Task SaveIfDueAsync()
    {
        var now = DateTimeOffset.UtcNow;
        ReadFolder(now);
        if (now - _lastSaved < settings.Every)
        {
            return;
        }

        var applied = (await log.CatchUpAsync(Consistency.Linearizable, CancellationToken.None)).Applied;
        var side = await sideData.ReadAsync(CancellationToken.None);
        if (side.Gaps.Count > 0)
        {
            throw new IOException(side.Warning);
        }

        var missing = side.MissingSpaces.Select(space => space.Name);
        await _folder.SaveAsync(now, applied, settings.Keep, write => BackupWriter.WriteAsync(log, write, side.Records), missing);
        ReadFolder(now);
        _lastSaved = now;
    }

    private static TimeSpan Limited(TimeSpan pause) => TimeSpan.FromTicks(Math.Clamp(pause.Ticks, 0, LongestPause.Ticks));

    private void ReadFolder(DateTimeOffset now)
    {
        Volatile.Write(ref _lastGoodUnixMs, _folder.NewestUntil(now, withAllSpaces: true)?.ToUnixTimeMilliseconds() ?? 0);
        _lastSaved = _folder.NewestUntil(now) ?? DateTimeOffset.UnixEpoch;
        _missing = _folder.MissingUntil(now);
    }

    private async Task<NextRun> RunAsync(CancellationToken cancellation)
    {
        await SaveIfDueAsync();
        return NextRun.After(Limited(settings.Every - (DateTimeOffset.UtcNow - _lastSaved)));
    }
}
