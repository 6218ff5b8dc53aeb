using ActorCluster.Backups;
using ActorCluster.Settings;
using ActorCluster.Spaces.Recovery;
using ActorCluster.Spaces.Transport;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Spaces.Replicas;

/// <summary>Starts a replica's log and features. It then owns the scope, and the claim on its folder.</summary>
internal delegate StartedReplica LaunchReplica(HostedSpace hosted, NodeSettings settings, LogScope scope, IDisposable claim);

/// <summary>The parts of a <see cref="HostedSpace"/> that exist only while it is awake.</summary>
internal sealed record StartedReplica(RunningReplica Replica, PendingWork Work, GroupDuties Duties)
{
    public ReplicaReport Report() => Replica.Report(Duties.Warnings);
}

/// <summary>A replica has started, must wait, or has failed.</summary>
internal readonly record struct StartOutcome(StartedReplica? Started = null, string? Shortage = null, NodeFailure? Failure = null);

/// <summary>Starts a space's replica: the same log and features as the node's own, with a folder and actors of its own.</summary>
internal sealed class ReplicaStart(
    ReplicaAdmission admission, GroupSettings groups, FoundingBackups backups, INodeDisk disk, ActorSystem system, LaunchReplica launch)
{
    public async Task<StartOutcome> TryAsync(HostedSpace hosted, bool hasFailedBefore)
    {
        try
        {
            return await disk.RunAsync(() => AdmitAndStartAsync(hosted));
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or SettingsException or FormatException
            or InvalidOperationException or ObjectDisposedException or AkkaException or System.Data.Common.DbException)
        {
            var level = system.WhenTerminated.IsCompleted || hasFailedBefore ? LogLevel.DebugLevel : LogLevel.ErrorLevel;
            system.Log.Log(level, cause, "This node's replica of space {0} cannot start.", hosted.Space.Name);
            return new(Failure: new($"it cannot start: {cause.Message}", cause, NodeFailureKind.Broken));
        }
    }

    private async Task<StartOutcome> AdmitAndStartAsync(HostedSpace hosted)
    {
        var folder = hosted.Folder;
        if ((admission.FenceOf(hosted.Space) ?? admission.Admit(hosted, folder.StateBytes)) is { } shortage)
        {
            return new(Shortage: shortage);
        }

        system.EventStream.Publish(new ReplicaWaking());
        folder.MarkAwake();
        if (folder.Refusal is { } refusal)
        {
            await ReplicaJournal.CopyIntoAsync(system, folder);
            return new(Failure: new($"{refusal}. The folder to salvage is {folder.Path}", null, NodeFailureKind.Refused));
        }

        folder.DeleteJournal();
        return new(await StartAsync(hosted));
    }

    /// <exception cref="IOException">The folder cannot be used, or the space's backup is missing.</exception>
    private async Task<StartedReplica> StartAsync(HostedSpace hosted)
    {
        var space = hosted.Space;
        var settings = groups.Of(space, hosted.Folder, hosted.Room!);
        var scope = LogScope.Begin(system, space.Name, space.Incarnation);
        IDisposable? claim = null;
        try
        {
            OwnerOnly.CreateFolder(hosted.Folder.Path);
            claim = disk.Claim(settings);
            await backups.PrepareAsync(space, BackupRestore.PathOf(settings));
            return launch(hosted, settings, scope, claim);
        }
        catch
        {
            scope.Stop();
            await scope.WhenStopped;
            claim?.Dispose();
            throw;
        }
    }
}

/// <summary>Asks for a beat at once, so that the other replicas of the space wake too.</summary>
internal sealed record ReplicaWaking;
