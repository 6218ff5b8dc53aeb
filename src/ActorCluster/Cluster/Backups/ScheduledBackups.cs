using ActorCluster.Backups;
using ActorCluster.Backups.Incremental;
using ActorCluster.Settings;
using Akka.Event;

namespace ActorCluster;

/// <summary>Writes a node's backups at an interval. Each node has its own subfolder, so nodes need no coordination.</summary>
internal sealed class ScheduledBackups(Replica replica, BackupSettings settings)
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    private readonly BackupFolder _folder = new(Path.Combine(settings.Folder, replica.Name.Name));
    private long _lastGoodUnixMs;

    /// <summary>The time since the last complete backup began; since 1970 if there is none, so that an alert fires.</summary>
    public TimeSpan Age => DateTimeOffset.UtcNow - DateTimeOffset.FromUnixTimeMilliseconds(Volatile.Read(ref _lastGoodUnixMs));

    /// <summary>Why the last attempt failed; null if it did not.</summary>
    public string? Problem { get; private set; }

    public async Task RunAsync()
    {
        await Task.WhenAny(replica.WhenServing, replica.System.WhenTerminated);
        while (!replica.System.WhenTerminated.IsCompleted)
        {
            try
            {
                await SaveIfDueAsync();
                Problem = null;
            }
            catch (Exception cause) when (!replica.System.WhenTerminated.IsCompleted)
            {
                // No failure may end the backups unnoticed.
                Problem = $"the scheduled backup to {settings.Folder} failed: {cause.Message}";
                replica.System.Log.Error(cause, "The scheduled backup to {0} failed, and is tried again", settings.Folder);
            }

            var pause = Problem is null ? settings.Every - Age : settings.Every;
            await Task.WhenAny(
                Task.Delay(TimeSpan.FromTicks(Math.Clamp(pause.Ticks, 0, LongestPause.Ticks))), replica.System.WhenTerminated);
        }
    }

    internal async Task SaveIfDueAsync()
    {
        var now = DateTimeOffset.UtcNow;
        Volatile.Write(ref _lastGoodUnixMs, _folder.NewestUntil(now)?.ToUnixTimeMilliseconds() ?? 0);
        if (Age < settings.Every)
        {
            return;
        }

        var applied = (await replica.CatchUpAsync(Consistency.Linearizable, CancellationToken.None)).Applied;
        var side = await SideData.ReadAsync(replica, CancellationToken.None);
        if (side.Gaps.Count > 0)
        {
            throw new IOException(side.Warning);
        }

        await _folder.SaveAsync(now, applied, settings.Keep, write => BackupWriter.WriteAsync(replica, write, side.Records));
        Volatile.Write(ref _lastGoodUnixMs, now.ToUnixTimeMilliseconds());
    }
}
