using System.Reflection;

namespace ActorCluster.Runtime;

/// <summary>Which build of ActorCluster members run.</summary>
internal static class Releases
{
    private const int CommitDigits = 7;

    /// <summary>The version and the commit's hash. The build writes the part from the plus sign on into runtimeconfig.json.</summary>
    public static string Full { get; } =
        typeof(Releases).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion
        + AppContext.GetData("ActorCluster.Commit");

    /// <summary>This build's version and abbreviated commit hash, such as <c>0.6.0+e26fd62</c>.</summary>
    public static string Own { get; } = Shorten(Full);

    /// <summary>Describes which member runs which release; null if all run the same one.</summary>
    public static string? Difference(IEnumerable<(string Name, string Release)> members)
    {
        var groups = members.GroupBy(member => member.Release, member => member.Name)
            .Select(names => $"{names.Key} at {string.Join(", ", names)}")
            .ToList();
        return groups.Count > 1 ? $"The members run different releases: {string.Join("; ", groups)}" : null;
    }

    private static string Shorten(string version) =>
        version.Split('+') is [var number, { Length: > CommitDigits } commit] ? $"{number}+{commit[..CommitDigits]}" : version;
}
