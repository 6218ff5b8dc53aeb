using System.Text.Json.Serialization;

namespace ActorCluster.Replicas;

/// <summary>Something that needs a person, and the address of the view in which to act.</summary>
internal sealed record Concern(string Text, string? View = null, bool IsSevere = false)
{
    public const string OtherKind = "other";

    private const int MaxOfOneKind = 5;

    /// <summary>Give a kind only to a warning that has an alert of its own. The alert <c>NodeWarns</c> reports all others.</summary>
    [JsonIgnore]
    public string Kind { get; init; } = OtherKind;

    /// <summary>A viewer must be able to <see cref="Viewer.MayRead"/> this name; null if only those who monitor see the line.</summary>
    public string? Resource { get; init; }

    /// <summary>The text with its cause, which can quote data; null if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Detailed { get; init; }

    public static IEnumerable<Concern> Of(IEnumerable<string> texts) => texts.Select(text => new Concern(text));

    public Concern ShownWith(bool causes) => this with { Text = causes ? Detailed ?? Text : Text, Detailed = null };

    /// <summary>Replaces the end of a long list with one line that counts it.</summary>
    public static List<Concern> FirstFew(IEnumerable<Concern> concerns, Func<int, Concern> rest)
    {
        var all = concerns.ToList();
        return all.Count <= MaxOfOneKind
            ? all
            : [.. all.Take(MaxOfOneKind), rest(all.Count - MaxOfOneKind) with { Kind = all[MaxOfOneKind].Kind }];
    }
}
