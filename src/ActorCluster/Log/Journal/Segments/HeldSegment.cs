using System.Globalization;

namespace ActorCluster.Journal.Segments;

/// <summary>
/// A segment whose events are all hidden. Its name, <c>ID-LAST.held</c>, has its last sequence number, so a start need not read it. Its
/// loss is no damage, because a snapshot covers its events.
/// </summary>
internal sealed record HeldSegment(long Id, long Last)
{
    public const string Suffix = ".held";

    public string Name => $"{Id:x16}-{Last:x}{Suffix}";

    public RecordFinder Finder { get; } = new();

    /// <returns>Null for any other file.</returns>
    public static HeldSegment? Named(string name) =>
        Path.GetExtension(name) == Suffix && Path.GetFileNameWithoutExtension(name).Split('-') is [var first, var second]
        && long.TryParse(first, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id)
        && long.TryParse(second, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var last)
            ? new(id, last)
            : null;
}
