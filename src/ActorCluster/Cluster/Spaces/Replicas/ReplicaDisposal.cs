using System.Collections.Concurrent;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Spaces;
using ActorCluster.Replication.Persistence;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Spaces.Replicas;

/// <summary>
/// Disposes of the replicas that this node no longer holds. A replica is deleted only if its space was deleted, or if it provably has no
/// write that the others lack. Any other one is put aside for an operator. Each step can be repeated after a crash.
/// </summary>
internal sealed class ReplicaDisposal(
    string nodeFolder, JournalSettings journal, ActorSystem system, LogMaintenance maintenance, ILoggingAdapter logger)
{
    private static readonly TimeSpan PurgeTimeout = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<ulong, bool> _deletedGroups = [];
    private volatile ReplicaFolder[] _putAside = [];

    /// <summary>Whether an operator has removed a folder that was put aside, so that its events can leave the journal.</summary>
    public bool HasMoreToDelete => _putAside.Any(folder => !folder.Exists && folder.AsDeleted.Exists);

    /// <summary>Records that this process has seen a group's space deleted. The plan forgets that when the name is used again.</summary>
    public void NoteDeleted(ulong group) => _deletedGroups[group] = true;

    /// <param name="folders">Folders that no replica uses.</param>
    /// <param name="plan">A plan that is newer than the list of folders.</param>
    /// <exception cref="AggregateException">Some folders are left. The others are done.</exception>
    public async Task RunAsync(IEnumerable<ReplicaFolder> folders, SpacePlan plan)
    {
        List<Exception> failures = [];
        foreach (var folder in folders)
        {
            try
            {
                await DisposeOfAsync(folder, plan);
            }
            catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or System.Data.Common.DbException)
            {
                failures.Add(cause);
            }
        }

        _putAside = [.. ReplicaFolder.AllIn(nodeFolder).Where(folder => folder == folder.AsPutAside)];
        if (failures.Count > 0)
        {
            throw new AggregateException(failures);
        }
    }

    private async Task DisposeOfAsync(ReplicaFolder folder, SpacePlan plan)
    {
        if (folder.AsPutAside.Exists)
        {
            await CompleteAsync(folder.AsPutAside);
        }
        else if (folder != folder.AsDeleted && await MayBeLastCopyAsync(folder, plan))
        {
            DiskNames.MoveFolder(folder.Path, folder.AsPutAside.Path);
            await CompleteAsync(folder.AsPutAside);
        }
        else
        {
            await DeleteAsync(folder);
        }
    }

    private async Task<bool> MayBeLastCopyAsync(ReplicaFolder folder, SpacePlan plan)
    {
        var space = plan.Find(folder.SpaceName);
        if (plan.Deleted.Contains(folder.SpaceName) || _deletedGroups.ContainsKey(folder.Group)
            || space?.HasGivenUpFounding(folder.Group) == true)
        {
            return false;
        }

        if (folder.Refusal is not null || (await ReplicaJournal.ReadAsync(system, folder)).Members is not { } members)
        {
            return true;
        }

        if (members.Members.Count == 0)
        {
            return PutAsideData.HasState(folder.Path);
        }

        // Without its space in the plan, the default log has lost entries. The other replicas are then disposed of too.
        return space?.Layout.Group != folder.Group || !ReplicaChanges.IsReplaced(members, folder.MemberId, space.Layout);
    }

    /// <summary>
    /// The copy of the log ends at a damaged event, so the events also stay in the node's journal. An empty folder records that they are
    /// to be deleted once the operator has removed the replica.
    /// </summary>
    private Task CompleteAsync(ReplicaFolder putAside)
    {
        OwnerOnly.CreateFolder(putAside.AsDeleted.Path);
        return ReplicaJournal.CopyIntoAsync(system, putAside);
    }

    private async Task DeleteAsync(ReplicaFolder folder)
    {
        if (folder != folder.AsDeleted)
        {
            DiskNames.MoveFolder(folder.Path, folder.AsDeleted.Path);
        }

        await ReplicaJournal.EraseAsync(system, folder);

        // No byte of the space may stay in a database's free pages or write-ahead log.
        if (!journal.IsSegments && !await maintenance.PurgeJournalAsync(LogIndex.Zero, PurgeTimeout))
        {
            throw new IOException($"the journal cannot drop the events of {folder.PersistenceId} now");
        }

        DiskNames.DeleteFolder(folder.AsDeleted.Path);
        logger.Info("{0} is deleted: this node no longer holds that replica.", folder.Path);
    }
}
