using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Replication.Roles;
using ActorCluster.StateMachine;
using Akka.Actor;

namespace ActorCluster.Upkeep;

/// <summary>Brings the state of a snapshot up to date from the log, and gives it to the state machine.</summary>
internal sealed class LogReplay(OperationCatalog operations, LogMaintenance maintenance, LogActors actors)
{
    /// <summary>Pauses the state machine. Returns the entries that it has taken after a snapshot; null if the log lacks them.</summary>
    public async Task<IReadOnlyList<Entry>?> PauseAndReadAsync(SnapshotInfo info, CancellationToken stopping)
    {
        var taken = await maintenance.PauseAsync(stopping);
        var request = new RoleMessage.ReadCommitted(info.Last.Index, taken);
        return await actors.Role.Ask(request, stopping) is RoleMessage.Committed(IReadOnlyList<Entry> entries) ? entries : null;
    }

    /// <summary>False at an entry of a later release.</summary>
    public bool Apply(ReplicatedState state, Entry entry)
    {
        if (operations.Replay(entry, state) is not null)
        {
            return false;
        }

        state.Commit();
        return true;
    }

    public Task InstallAsync(SnapshotInfo info, ReplicatedState state, CancellationToken stopping) =>
        actors.StateMachine.Ask(new StateControl.Replace(info, state), stopping);
}
