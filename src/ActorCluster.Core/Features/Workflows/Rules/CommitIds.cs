using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// Derives the message IDs of a workflow's events from its instance's ID and the number of that ID's earlier commits. A restore takes the
/// number back, and a restart or a purge does not. An action's number would not do, because each retry of an activity shifts it.
/// </summary>
/// <remarks>An event's content counts too: after a restore, an instance may get other input and commit something else.</remarks>
internal readonly struct CommitIds(IStore store, string instanceId)
{
    /// <summary>Purged IDs share this many rows. Each has the highest number of its IDs, at which a new instance continues.</summary>
    private const int RowsOfPurged = 1 << 16;

    private readonly long _earlierCommits = Read(store, WorkflowTables.KeyOf(instanceId)) ?? Read(store, PurgedKeyOf(instanceId)) ?? 0;

    /// <summary>A commit with the application's own IDs is compared with earlier ones by its IDs, so it must get no others.</summary>
    public static bool AreNeededBy(WorkflowCommit commit) =>
        commit.Batches.Count > 0 && commit.Batches.All(batch => batch.Events.All(each => each.MessageId.Length == 0));

    public static void NotePurge(IStore store, string instanceId)
    {
        if (Read(store, WorkflowTables.KeyOf(instanceId)) is { } commits)
        {
            var shared = PurgedKeyOf(instanceId);
            store.PutNumbers(WorkflowTables.CommitCounts, shared, Math.Max(commits, Read(store, shared) ?? 0));
            store.Delete(WorkflowTables.CommitCounts, WorkflowTables.KeyOf(instanceId));
        }
    }

    /// <param name="batches">The commit's events.</param>
    /// <param name="space">Tells two tenants' instances of one ID apart; empty to leave it out.</param>
    public Publish[] AddTo(IReadOnlyList<Publish> batches, string space)
    {
        var named = new Publish[batches.Count];
        for (var i = 0; i < named.Length; i++)
        {
            var events = batches[i].Events.ToArray();
            for (var j = 0; j < events.Length; j++)
            {
                var cause = new StoreKey().Text(instanceId).Number(_earlierCommits).Number(i).Number(j);
                cause.Number((long)EventDigest.Of(events[j]));
                if (space != "")
                {
                    cause.Text(space);
                }

                events[j] = events[j] with { MessageId = DerivedMessageId.Of(batches[i].Topic, cause) };
            }

            named[i] = batches[i] with { Events = events, IsAppliedOnce = true };
        }

        return named;
    }

    public void NoteApplied() => store.PutNumbers(WorkflowTables.CommitCounts, WorkflowTables.KeyOf(instanceId), _earlierCommits + 1);

    private static long? Read(IStore store, StoreKey key) =>
        store.Get(WorkflowTables.CommitCounts, key) is { } row ? new CompactReader(row).Number() : null;

    /// <summary>No instance has the empty ID.</summary>
    private static StoreKey PurgedKeyOf(string id) => WorkflowTables.KeyOf("").Number((long)(StableId.Of([id]) % RowsOfPurged));
}
