using System.Reflection;

namespace ActorCluster;

/// <summary>Which build of ActorCluster members run.</summary>
internal static class Releases
{
    private const int CommitDigits = 7;

    /// <summary>The version and the beginning of its commit, such as <c>0.1.0+e26fd62</c>.</summary>
    public static string Own { get; } =
        Shorten(typeof(Releases).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion);

    /// <summary>Says which member runs what; null if all run the same. Releases that do not tell their name give an empty one.</summary>
    public static string? Difference(IEnumerable<(string Name, string Release)> members)
    {
        var groups = members.GroupBy(member => member.Release, member => member.Name)
            .Select(names => $"{(names.Key.Length > 0 ? names.Key : "an earlier one")} at {string.Join(", ", names)}")
            .ToList();
        return groups.Count > 1 ? $"The members run different releases: {string.Join("; ", groups)}" : null;
    }

    private static string Shorten(string version) =>
        version.Split('+') is [var number, { Length: > CommitDigits } commit] ? $"{number}+{commit[..CommitDigits]}" : version;
}
