using System.Text.Json.Serialization;
using ActorCluster.Peers;

namespace ActorCluster.Admission;

/// <summary>What a member's release and application can run.</summary>
/// <param name="LogFormat">The latest format that it can apply; 0 from releases that do not tell.</param>
/// <param name="Applied">The last entry that it has applied.</param>
internal sealed record Abilities(int LogFormat, long Applied)
{
    /// <summary>The released address of the questions about a member's state.</summary>
    public const string Address = "report";

    public static readonly Question<NoArguments, Abilities> Question = new(Address, TimeSpan.FromSeconds(1)) { Flag = "WithDefinitions" };

    /// <summary>The names of the saga definitions that it would run as the leader. Null while it stops.</summary>
    public IReadOnlyCollection<string>? SagaDefinitions { get; init; }

    /// <summary>Whether its settings keep the data at the previous release's format.</summary>
    public bool HoldsFormat { get; init; }

    /// <summary>The latest format on which it lets the members agree. A hold means the format before that of its own release.</summary>
    [JsonIgnore]
    public int AllowedFormat => HoldsFormat ? LogFormat - 1 : LogFormat;

    /// <summary>Its failure domain. Empty if it has none.</summary>
    public string Zone { get; init; } = "";

    /// <summary>The leader that it knows. Null if there is none.</summary>
    public string? Leader { get; init; }

    /// <summary>The topics that its read models follow.</summary>
    public IReadOnlyList<Core.Events.ProjectedOffset>? Projections { get; init; }
}
