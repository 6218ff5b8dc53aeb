using ActorCluster.Background;

namespace ActorCluster.Backups;

/// <summary>Deletes the event files of a <see cref="RestoreFolder"/> that are dropped, and all once their backup is deleted.</summary>
internal sealed class RestoredEvents(string backupPath)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    public bool Exist => Directory.Exists(RestoreFolder.EventsBeside(backupPath));

    public BackgroundTask Declaration =>
        new("the removal of the restored backup's events", TaskRole.ServingReplica, _ => BlockingThreads.RunAsync(RunAsync));

    private Task<NextRun> RunAsync()
    {
        if (DiskPath.Exists(backupPath))
        {
            RestoreFolder.DeleteDroppedEvents(backupPath);
            return Task.FromResult(NextRun.After(Pause));
        }

        RestoreFolder.Delete(backupPath);
        return Task.FromResult(NextRun.WhenWoken);
    }
}
