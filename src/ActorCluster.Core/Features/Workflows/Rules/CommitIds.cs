using ActorCluster.Core.Events;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// Derives the message IDs of a workflow's events from its instance's ID and the number of that ID's earlier commits. A restore takes the
/// number back, and a restart does not. An action's number would not do, because each retry of an activity shifts it.
/// </summary>
internal readonly struct CommitIds(IStore store, string instanceId)
{
    private readonly long _earlierCommits =
        store.Get(WorkflowTables.CommitCounts, WorkflowTables.KeyOf(instanceId)) is { } row ? new CompactReader(row).Number() : 0;

    /// <summary>A commit with the application's own IDs is compared with earlier ones by its IDs, so it must get no others.</summary>
    public static bool AreNeededBy(WorkflowCommit commit) =>
        commit.Batches.Count > 0 && commit.Batches.All(batch => batch.Events.All(each => each.MessageId.Length == 0));

    public static void Forget(IStore store, string instanceId) =>
        store.Delete(WorkflowTables.CommitCounts, WorkflowTables.KeyOf(instanceId));

    public Publish[] AddTo(IReadOnlyList<Publish> batches)
    {
        var named = new Publish[batches.Count];
        for (var i = 0; i < named.Length; i++)
        {
            var events = batches[i].Events.ToArray();
            for (var j = 0; j < events.Length; j++)
            {
                var cause = new StoreKey().Text(instanceId).Number(_earlierCommits).Number(i).Number(j);
                cause.Text(events[j].Type).Text(events[j].Key);
                events[j] = events[j] with { MessageId = DerivedMessageId.Of(batches[i].Topic, cause) };
            }

            named[i] = batches[i] with { Events = events, IsAppliedOnce = true };
        }

        return named;
    }

    public void NoteApplied() => store.PutNumbers(WorkflowTables.CommitCounts, WorkflowTables.KeyOf(instanceId), _earlierCommits + 1);
}
