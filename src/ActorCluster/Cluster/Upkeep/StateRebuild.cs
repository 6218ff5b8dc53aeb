using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Repair;
using ActorCluster.Snapshots;
using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>
/// Recovers a lost state when no member has a whole one to copy, because each lacks another event file. The node loads its own snapshot as
/// a <see cref="SpareState"/>, exchanges events with the others, and then replays its log.
/// </summary>
internal sealed class StateRebuild(
    SpareState spare, ISnapshotFolder folder, Func<FileRepair> newRepair, LogReplay replay, ILoggingAdapter logger)
{
    private (SnapshotInfo Info, FileRepair Files)? _loaded;

    /// <summary>Loads the newest snapshot, unless that is loaded already.</summary>
    public async Task<bool> LoadAsync()
    {
        var files = new SnapshotFiles(folder) { ChecksEventFiles = false };
        if (files.List() is not [var newest, ..])
        {
            return false;
        }

        if (_loaded?.Info.Id == newest)
        {
            return true;
        }

        try
        {
            var (info, state) = files.Load(newest);
            Close(spare.Exchange(state));
            var repair = newRepair();
            await repair.ScrubAsync(newest.Last.Index, _ => Task.CompletedTask);
            _loaded = (info, repair);
            return true;
        }
        catch (Exception cause) when (cause is FormatException or FileNotFoundException or DamagedFileException)
        {
            logger.Debug("{0} cannot replace the lost state: {1}", files.PathOf(newest), cause.Message);
            return false;
        }
    }

    public Task<StepOutcome> FetchAsync(CancellationToken stopping) => _loaded!.Value.Files.FetchAsync(stopping);

    public async Task<StepOutcome> ReplayAsync(CancellationToken stopping)
    {
        var info = _loaded!.Value.Info;
        if (await replay.PauseAndReadAsync(info, stopping) is not { } entries)
        {
            return StepOutcome.Failed;
        }

        var state = spare.Exchange(null)!;
        _loaded = null;
        var isReplayed = false;
        try
        {
            isReplayed = entries.All(entry => replay.Apply(state, entry));
        }
        catch (DamagedFileException damage)
        {
            logger.Warning("The log cannot be applied to {0}: {1}", info, damage.Problem);
        }
        finally
        {
            Close(isReplayed ? null : state);
        }

        if (!isReplayed)
        {
            return StepOutcome.NoGoodCopy;
        }

        await replay.InstallAsync(info, state, stopping);
        logger.Warning("The damaged state is rebuilt from {0} and the log.", info);
        return StepOutcome.Done;
    }

    /// <summary>Frees the spare state, if there is one.</summary>
    public void Unload()
    {
        Close(spare.Exchange(null));
        _loaded = null;
    }

    private static void Close(ReplicatedState? state) => (state?.Context.Store as IDisposable)?.Dispose();
}
