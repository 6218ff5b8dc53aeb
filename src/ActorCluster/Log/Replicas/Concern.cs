namespace ActorCluster.Replicas;

/// <summary>Something that needs a person, and the address of the view in which to act.</summary>
internal sealed record Concern(string Text, string? View = null, bool IsSevere = false)
{
    private const int MaxOfOneKind = 5;

    /// <summary>A viewer must be able to <see cref="Viewer.MayRead"/> this name; null if any user may see the line.</summary>
    public string? Resource { get; init; }

    /// <summary>Replaces the end of a long list with one line that counts it.</summary>
    public static List<Concern> FirstFew(IEnumerable<Concern> concerns, Func<int, Concern> rest)
    {
        var all = concerns.ToList();
        return all.Count <= MaxOfOneKind ? all : [.. all.Take(MaxOfOneKind), rest(all.Count - MaxOfOneKind)];
    }
}
