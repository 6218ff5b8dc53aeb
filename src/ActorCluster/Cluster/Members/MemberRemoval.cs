using ActorCluster.Core;
using ActorCluster.Core.Raft;

namespace ActorCluster.Members;

/// <summary>Removes a member without losing the data that it holds beside the log.</summary>
internal sealed class MemberRemoval(
    IReplica log, NodeView view, MemberControl control, IEnumerable<Func<NodeId, Task<RemovalObstacle?>>> preparations)
{
    private Configuration Members => view.Member.Configuration;

    /// <summary>
    /// Two members that are removed concurrently must not rely on each other to keep their data. So the leader refuses a removal that was
    /// prepared under a different configuration, and this method prepares the removal again.
    /// </summary>
    public async Task<MembershipAnswer> RemoveAsync(ConfigurationChange.Remove change, CancellationToken cancellationToken)
    {
        ulong? id = null;
        for (var attempt = 1; ; attempt++)
        {
            id ??= Members.Find(change.Name)?.Id;
            var answer = await PrepareAndRemoveAsync(change with { Among = view.CommittedMembers }, id, cancellationToken);
            if (answer.Refusal != ChangeRefusal.MembersChanged || attempt == Configuration.MaxMembers)
            {
                return answer;
            }

            try
            {
                await log.CatchUpAsync(Consistency.Linearizable, cancellationToken);
            }
            catch (ReadUnavailableException cause)
            {
                return answer with { Text = $"{answer.Text}; {cause.Message}" };
            }
        }
    }

    /// <summary>Removes a member once the others have the data that it holds outside the log.</summary>
    private async Task<MembershipAnswer> PrepareAndRemoveAsync(
        ConfigurationChange.Remove change, ulong? id, CancellationToken cancellationToken)
    {
        if (Members.Find(change.Name) is not null && await PrepareAsync(change.Name) is { } obstacle)
        {
            return new MembershipAnswer(ChangeOutcome.Refused, obstacle.Refusal, $"nothing was changed: {obstacle.Text}", Members);
        }

        // Copying can take so long that a repair has given the name to a new member.
        return id is not null && Members.Find(change.Name) is { } member && member.Id != id
            ? new MembershipAnswer(ChangeOutcome.Refused, ChangeRefusal.NoSuchMember, $"{change.Name} was replaced meanwhile", Members)
            : await control.ChangeAsync(change, cancellationToken);
    }

    private async Task<RemovalObstacle?> PrepareAsync(NodeId leaving)
    {
        // Later features build on earlier ones, so they are asked first. An obstacle that is known at once spares the copying.
        List<Task<RemovalObstacle?>> preparing = [];
        foreach (var prepare in preparations.Reverse())
        {
            var task = prepare(leaving);
            preparing.Add(task);
            if (task is { IsCompletedSuccessfully: true, Result: not null })
            {
                break;
            }
        }

        return (await Task.WhenAll(preparing)).LastOrDefault(obstacle => obstacle is not null);
    }
}
