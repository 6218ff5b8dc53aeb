using System.Globalization;

namespace ActorCluster.Client.Topics;

/// <summary>
/// Keeps a projection or a read model from counting an event twice. A topic with the offsets 1 to 3 is deleted, and an import brings its
/// events back as 4 to 6. Each gets a header with the 3, and a reader stops at it unless its rows were built from the events after 3 alone.
/// </summary>
internal static class ReturnedEvents
{
    /// <summary>The last offset that the topic had lost before the import.</summary>
    public const string Header = "actorcluster-lost-through";

    /// <summary>Whether an imported event can be a lost one. In an emptied topic, any can; otherwise only an old one.</summary>
    /// <param name="original">The event's time in the input; null if the line has none.</param>
    /// <param name="oldestKept">The original time of the topic's first remaining event; null if it is empty.</param>
    public static bool MayInclude(DateTimeOffset? original, DateTimeOffset? oldestKept) => oldestKept is null || original <= oldestKept;

    /// <returns>0 for an event without the header.</returns>
    public static long LostThrough(IReadOnlyDictionary<string, string> headers) =>
        headers.TryGetValue(Header, out var text) && long.TryParse(text, CultureInfo.InvariantCulture, out var offset) ? offset : 0;

    /// <summary>A forward copies the header into a topic that may have lost nothing, so the topic's own loss counts too.</summary>
    /// <param name="lostThrough">The event's header.</param>
    /// <param name="removedThrough">The last offset that the topic lacks now.</param>
    /// <param name="builtAfter">The reader's rows have only the events after this offset.</param>
    public static bool MayBeCounted(long lostThrough, long removedThrough, long builtAfter) =>
        Math.Min(lostThrough, removedThrough) > builtAfter;

    public static string Describe(string topic, long offset, string remedy) =>
        $"offset {offset} of topic '{topic}' was imported after the topic had lost events, and the rows may have counted it already: "
        + remedy;
}
