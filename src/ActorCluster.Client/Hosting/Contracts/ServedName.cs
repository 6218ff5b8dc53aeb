using System.Text.RegularExpressions;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;

namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>A name under which a build takes work. Its text is the one in the cluster's list of services.</summary>
/// <param name="Kind">group, workflow, activity, entity, signal, topic or schedule.</param>
/// <param name="Name">Only those of groups and schedules are case-sensitive.</param>
/// <param name="Topic">Null unless it is a group.</param>
internal sealed partial record ServedName(string Kind, string Name, string? Topic = null)
{
    public const string Group = "group";
    public const string Schedule = "schedule";
    public const string Signal = "signal";

    /// <summary>Null for the space of the host's client.</summary>
    public SpacePattern? Spaces { get; init; }

    /// <summary>The line that declares the end of this name.</summary>
    public string Farewell => $"{this} is left behind";

    private StringComparison Comparison => Kind is Group or Schedule ? StringComparison.Ordinal : StringComparison.OrdinalIgnoreCase;

    /// <summary>Leaves out the names of task hubs, which only other programs use.</summary>
    public static IEnumerable<ServedName> AllIn(IEnumerable<string> texts) =>
        from text in texts
        let parts = Form().Match(text).Groups
        where parts[0].Success
        select new ServedName(parts[1].Value, parts[2].Value, parts[3].Success ? parts[3].Value : null);

    public bool Is(ServedName other) => Kind == other.Kind && Topic == other.Topic && Name.Equals(other.Name, Comparison);

    public bool IsCoveredBy(NameAgreement agreement) =>
        agreement.Names.Length == 0 || agreement.Names.Any(each => Name.Equals(each, Comparison));

    public override string ToString() => Topic is null ? $"{Kind} '{Name}'" : $"{Kind} '{Name}' of topic '{Topic}'";

    [GeneratedRegex("^([a-z]+) '([^']*)'(?: of topic '([^']*)')?$")]
    private static partial Regex Form();
}
