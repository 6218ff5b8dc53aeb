using System.Security.Cryptography;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// Derives the IDs of a workflow's events and starts from its instance's ID and the number of that ID's earlier commits. A restore takes
/// the number back, and a restart or a purge does not. An action's number would not do, because each retry of an activity shifts it.
/// </summary>
/// <remarks>An event's content counts too: after a restore, an instance may get other input and commit something else.</remarks>
internal readonly struct CommitIds(IStore store, string instanceId)
{
    private const int IdBytes = 16;

    /// <summary>Purged IDs share this many rows. Each has the highest number of its IDs, at which a new instance continues.</summary>
    private const int RowsOfPurged = 1 << 16;

    private readonly long _earlierCommits = Read(store, WorkflowTables.KeyOf(instanceId)) ?? Read(store, PurgedKeyOf(instanceId)) ?? 0;

    public static bool AreNeededBy(IReadOnlyList<Operation> parts) =>
        AreNeededByEvents(parts) || parts.Any(part => StartOf(part) is { Id: "" });

    /// <summary>Null unless the part starts a workflow.</summary>
    public static StartWorkflow? StartOf(Operation part) => part as StartWorkflow ?? (part as StartAnew)?.Start;

    public static void NotePurge(IStore store, string instanceId)
    {
        if (Read(store, WorkflowTables.KeyOf(instanceId)) is { } commits)
        {
            var shared = PurgedKeyOf(instanceId);
            store.PutNumbers(WorkflowTables.CommitCounts, shared, Math.Max(commits, Read(store, shared) ?? 0));
            store.Delete(WorkflowTables.CommitCounts, WorkflowTables.KeyOf(instanceId));
        }
    }

    /// <param name="parts">The commit's operations.</param>
    /// <param name="space">Tells two tenants' instances of one ID apart; empty to leave it out.</param>
    public Operation[] AddTo(IReadOnlyList<Operation> parts, string space)
    {
        var namesEvents = AreNeededByEvents(parts);
        var named = parts.ToArray();
        var batches = 0;
        var starts = 0;
        for (var i = 0; i < named.Length; i++)
        {
            named[i] = named[i] switch
            {
                Publish batch when namesEvents => WithIds(batch, batches++, space),
                StartWorkflow { Id: "" } start => start with { Id = IdOf(start, starts++, space) },
                StartAnew { Start: { Id: "" } start } => new StartAnew(start with { Id = IdOf(start, starts++, space) }),
                var other => other,
            };
        }

        return named;
    }

    public void NoteApplied() => store.PutNumbers(WorkflowTables.CommitCounts, WorkflowTables.KeyOf(instanceId), _earlierCommits + 1);

    /// <summary>A commit with the application's own IDs is compared with earlier ones by its IDs, so it must get no others.</summary>
    private static bool AreNeededByEvents(IReadOnlyList<Operation> parts) =>
        parts.Any(part => part is Publish) && parts.OfType<Publish>().All(batch => batch.Events.All(each => each.MessageId.Length == 0));

    private static long? Read(IStore store, StoreKey key) =>
        store.Get(WorkflowTables.CommitCounts, key) is { } row ? new CompactReader(row).Number() : null;

    /// <summary>No instance has the empty ID.</summary>
    private static StoreKey PurgedKeyOf(string id) => WorkflowTables.KeyOf("").Number((long)(StableId.Of([id]) % RowsOfPurged));

    private Publish WithIds(Publish batch, int place, string space)
    {
        var events = batch.Events.ToArray();
        for (var i = 0; i < events.Length; i++)
        {
            var cause = new StoreKey().Text(instanceId).Number(_earlierCommits).Number(place).Number(i);
            cause.Number((long)EventDigest.Of(events[i]));
            if (space != "")
            {
                cause.Text(space);
            }

            events[i] = events[i] with { MessageId = DerivedMessageId.Of(batch.Topic, cause) };
        }

        return batch with { Events = events, IsAppliedOnce = true };
    }

    private string IdOf(StartWorkflow start, int place, string space)
    {
        var cause = new StoreKey().Text(instanceId).Number(_earlierCommits).Number(place).Text(space);
        cause.Number((long)StableId.Of([start.Name, start.Input ?? ""]));
        return Convert.ToHexStringLower(SHA256.HashData(cause), 0, IdBytes);
    }
}
