using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Snapshots;
using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>
/// Recovers a lost state when no member has a whole one to copy, because each lacks another event file. The node loads its own snapshot as
/// a <see cref="SpareState"/>, exchanges events with the others, and then replays its log.
/// </summary>
internal sealed class StateRebuild(
    SpareState spare,
    ISnapshotFolder folder,
    EventFileRepair eventFiles,
    ChunkRepair chunks,
    LogReplay replay,
    StateDamage damage,
    ILoggingAdapter logger)
{
    private SnapshotInfo? _loaded;
    private List<BadFile> _bad = [];
    private bool _hasReplayFailed;

    /// <summary>Returns whether a file or the whole state was repaired.</summary>
    public async Task<bool> TryAsync(CancellationToken stopping)
    {
        if (!await LoadAsync())
        {
            return false;
        }

        var before = _bad.Count;
        await eventFiles.RepairAsync(_bad);
        _bad = [.. _bad.Except(await chunks.RepairAsync(_bad, stopping))];
        return (_bad.Count == 0 && !_hasReplayFailed && await ReplayAsync(_loaded!, stopping)) || _bad.Count < before;
    }

    /// <summary>Frees the spare state once the node has a working one.</summary>
    public void End()
    {
        Close(spare.Exchange(null));
        (_loaded, _hasReplayFailed) = (null, false);
    }

    private static void Close(ReplicatedState? state) => (state?.Context.Store as IDisposable)?.Dispose();

    private async Task<bool> LoadAsync()
    {
        var files = new SnapshotFiles(folder) { ChecksEventFiles = false };
        if (files.List() is not [var newest, ..])
        {
            return false;
        }

        if (_loaded?.Id == newest)
        {
            return true;
        }

        try
        {
            var (info, state) = files.Load(newest);
            Close(spare.Exchange(state));
            _bad = await new Scrub(folder, _ => Task.CompletedTask).RunAsync(newest.Last.Index);
            chunks.Reset();
            _loaded = info;
            return true;
        }
        catch (Exception cause) when (cause is FormatException or FileNotFoundException or DamagedFileException)
        {
            logger.Debug("{0} cannot replace the lost state: {1}", files.PathOf(newest), cause.Message);
            return false;
        }
    }

    private async Task<bool> ReplayAsync(SnapshotInfo info, CancellationToken stopping)
    {
        if (await replay.PauseAndReadAsync(info, stopping) is not { } entries)
        {
            return false;
        }

        // If the replay fails, the next attempt loads the snapshot again, but only for the other members.
        (var state, _loaded, _hasReplayFailed) = (spare.Exchange(null)!, null, true);
        var isReplayed = false;
        try
        {
            isReplayed = entries.All(entry => replay.Apply(state, entry));
        }
        finally
        {
            Close(isReplayed ? null : state);
        }

        if (isReplayed)
        {
            await replay.InstallAsync(info, state, stopping);
            logger.Warning("The damaged state is rebuilt from {0} and the log.", info);

            // The snapshots may still name a file that only the state has got rid of.
            damage.IsSuspected = true;
            End();
        }

        return isReplayed;
    }
}
