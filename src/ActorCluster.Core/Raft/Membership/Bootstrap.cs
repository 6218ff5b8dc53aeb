using System.Text;

namespace ActorCluster.Core.Raft;

/// <summary>Creates the first journal events and the ID of a new cluster.</summary>
internal static class Bootstrap
{
    /// <summary>
    /// The bootstrap events, which are identical in every initial member's journal. The configuration is entry 1 of term 1, as if a leader
    /// of term 1 had replicated it to all members. The quorum is therefore known before any election, and the first real election is for
    /// term 2.
    /// </summary>
    public static IReadOnlyList<JournalEvent> Events(Configuration configuration) =>
    [
        new JournalEvent.HardStateChanged(new HardState(new Term(1), null)),
        new JournalEvent.EntriesAppended(
            EntryId.Zero,
            [new Entry(new EntryId(new Term(1), new LogIndex(1)), EntryKind.Configuration, configuration.Encode())]),
    ];

    /// <summary>The bootstrap events, preceded by an event that records the cluster ID.</summary>
    public static IReadOnlyList<JournalEvent> Events(Configuration configuration, ulong clusterId) =>
        [new JournalEvent.BelongsTo(clusterId), .. Events(configuration)];

    /// <summary>
    /// Derives the cluster ID from the cluster's name and initial configuration. That configuration contains the initial members' data IDs,
    /// so it is unique to this cluster.
    /// </summary>
    public static ulong ClusterId(string name, Configuration founding) =>
        StableId.Of([.. Encoding.UTF8.GetBytes(name), 0xff, .. founding.Encode().Span]);
}
