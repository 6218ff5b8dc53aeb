using ActorCluster.Background;
using ActorCluster.Core.Spaces;
using Akka.Event;

namespace ActorCluster.Spaces.Replicas;

/// <summary>The regular work of a running replica.</summary>
internal sealed class GroupDuties(
    HostedSpace hosted,
    PendingWork work,
    RunningTask moving,
    Func<IEnumerable<Concern>> findWarnings,
    string backupPath,
    TimeProvider time,
    ILoggingAdapter logger)
{
    /// <summary>Longer than an application needs to connect its worker to a space that has got work.</summary>
    private const long WorkerTimeoutMs = 5000;

    private volatile IReadOnlyList<Concern> _warnings = [];
    private long? _workerDueMs;
    private bool _hasBackup = hosted.Space.Layout.Stage == SpaceStage.Restoring;

    /// <summary>The problems that the last run has found.</summary>
    public IReadOnlyList<Concern> Warnings => _warnings;

    public async Task RunOnceAsync()
    {
        if (_hasBackup && hosted.Space.Layout.Stage != SpaceStage.Restoring)
        {
            // An erasure would not reach this copy.
            DiskNames.Delete(backupPath);
            _hasBackup = false;
        }

        await hosted.Sleep.LookAsync(work);
        WarnOfMissingWorker();
        _warnings = [.. findWarnings()];
        moving.Wake();
    }

    /// <summary>The application has a worker in most such cases, but for another space.</summary>
    private void WarnOfMissingWorker()
    {
        _workerDueMs = hosted.Sleep.LacksWorker ? _workerDueMs ?? (time.NowMs + WorkerTimeoutMs) : null;
        if (time.NowMs >= _workerDueMs)
        {
            _workerDueMs = long.MaxValue;
            logger.Warning(
                "Space {0}: workflows wait, but no worker serves this space. Use AddWorkflows(...).InSpaces(\"{0}\"), or that task hub.",
                hosted.Space.Name);
        }
    }
}
