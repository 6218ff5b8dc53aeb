using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Replication;
using ActorCluster.Snapshots;
using ActorCluster.StateMachine;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Upkeep;

/// <summary>
/// Recovers a lost state when no member has a whole one to copy, because each lacks another event file. The node loads its own snapshot as
/// a <see cref="SpareState"/>, exchanges events with the others, and then replays its log.
/// </summary>
internal sealed class StateRebuild(Replica replica, CancellationToken stopping)
{
    private SnapshotInfo? _loaded;
    private List<BadFile> _bad = [];
    private ChunkRepair _chunks = new(replica, stopping);
    private bool _hasReplayFailed;

    /// <summary>Returns whether a file or the whole state was repaired.</summary>
    public async Task<bool> TryAsync()
    {
        if (!await LoadAsync())
        {
            return false;
        }

        var before = _bad.Count;
        await EventFileRepair.RepairAsync(replica, _bad);
        _bad = [.. _bad.Except(await _chunks.RepairAsync(_bad))];
        return (_bad.Count == 0 && !_hasReplayFailed && await ReplayAsync(_loaded!)) || _bad.Count < before;
    }

    /// <summary>Frees the spare state once the node has a working one.</summary>
    public void End()
    {
        Close(replica.Log.Spare.Exchange(null));
        (_loaded, _hasReplayFailed) = (null, false);
    }

    private static void Close(ReplicatedState? state) => (state?.Context.Store as IDisposable)?.Dispose();

    /// <summary>False at an entry of a later release.</summary>
    private bool Apply(ReplicatedState state, Entry entry)
    {
        if (replica.Node.Operations.Replay(entry, state) is not null)
        {
            return false;
        }

        state.Commit();
        return true;
    }

    private async Task<bool> LoadAsync()
    {
        var files = new SnapshotFiles(replica.Log.Snapshots) { ChecksEventFiles = false };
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
            Close(replica.Log.Spare.Exchange(state));
            _bad = await new Scrub(replica.Log.Snapshots, _ => Task.CompletedTask).RunAsync(newest.Last.Index);
            _chunks = new(replica, stopping);
            _loaded = info;
            return true;
        }
        catch (Exception cause) when (cause is FormatException or FileNotFoundException or DamagedFileException)
        {
            replica.Scope.Log.Debug("{0} cannot replace the lost state: {1}", files.PathOf(newest), cause.Message);
            return false;
        }
    }

    private async Task<bool> ReplayAsync(SnapshotInfo info)
    {
        var taken = await replica.Maintenance.PauseAsync(stopping);
        var request = new RoleMessage.ReadCommitted(info.Last.Index, taken);
        if (await replica.Log.Actors.Role.Ask(request, stopping) is not RoleMessage.Committed(IReadOnlyList<Entry> entries))
        {
            return false;
        }

        // If the replay fails, the next attempt loads the snapshot again, but only for the other members.
        (var state, _loaded, _hasReplayFailed) = (replica.Log.Spare.Exchange(null)!, null, true);
        var isReplayed = false;
        try
        {
            isReplayed = entries.All(entry => Apply(state, entry));
        }
        finally
        {
            Close(isReplayed ? null : state);
        }

        if (isReplayed)
        {
            await replica.Log.Actors.StateMachine.Ask(new StateControl.Replace(info, state), stopping);
            replica.Scope.Log.Warning("The damaged state is rebuilt from {0} and the log.", info);

            // The snapshots may still name a file that only the state has got rid of.
            replica.View.Damage.IsSuspected = true;
            End();
        }

        return isReplayed;
    }
}
