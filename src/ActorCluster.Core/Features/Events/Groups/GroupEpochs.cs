using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Groups;

/// <summary>
/// A group's epoch changes whenever an operator makes it handle events again. Handlers derive their commits' IDs from it, so that work gets
/// new IDs. It is a count and not a time, so a group that is created again after a restore has the same epoch.
/// <code>
/// create a, create b   → a: 1, b: 1
/// seek a back          → a: 2, b: 1
/// delete b, create b   → a: 2, b: 3
/// </code>
/// </summary>
internal static class GroupEpochs
{
    private const long First = 1;

    /// <summary>Topic → its latest epoch. Topic, group → the group's epoch. The first epoch has no row.</summary>
    private static readonly Table Rows = new(252);

    /// <summary>From 1; 0 while the log's rules count no epochs.</summary>
    public static long Of(EventStore events, string topic, string group) =>
        events.Earlier.DerivesNoIds ? 0 : Read(events, KeyOf(topic).Text(group));

    public static void NoteCreation(EventStore events, string topic, string group)
    {
        if (Read(events, KeyOf(topic)) is > First and var latest)
        {
            events.Rows.PutNumbers(Rows, KeyOf(topic).Text(group), latest);
        }
    }

    public static void NoteRewind(EventStore events, string topic, string group)
    {
        if (!events.Earlier.DerivesNoIds)
        {
            events.Rows.PutNumbers(Rows, KeyOf(topic).Text(group), Advance(events, topic));
        }
    }

    public static void NoteDeletion(EventStore events, string topic, string group)
    {
        if (!events.Earlier.DerivesNoIds)
        {
            Advance(events, topic);
            events.Rows.Delete(Rows, KeyOf(topic).Text(group));
        }
    }

    private static long Advance(EventStore events, string topic)
    {
        var next = Read(events, KeyOf(topic)) + 1;
        events.Rows.PutNumbers(Rows, KeyOf(topic), next);
        return next;
    }

    private static long Read(EventStore events, StoreKey key) =>
        events.Rows.Get(Rows, key) is { } row ? new CompactReader(row).Number() : First;

    private static StoreKey KeyOf(string topic) => new StoreKey().Text(topic);
}
