using ActorCluster.Client.Values;

namespace ActorCluster.Client;

/// <summary>How many nodes take part in a read or a write of shared data.</summary>
public enum SharedLevel
{
    /// <summary>The node that is asked, alone. Works also if it is cut off from all others.</summary>
    One,

    /// <summary>More than half of the members. A majority read sees every earlier majority write.</summary>
    Majority,

    /// <summary>All members.</summary>
    All,
}

/// <summary>
/// What a read or a write of shared data asks for. A <see cref="SharedLevel"/> alone stands for itself. With the default value, a read asks
/// one node, and a write waits for a majority or throws an <see cref="OutcomeUnknownException"/>.
/// </summary>
/// <param name="Level">How many nodes.</param>
/// <param name="Within">How long the node that is asked waits for the others, at least a millisecond; null: as its settings say, usually 5 s.</param>
public readonly record struct SharedDemand(SharedLevel Level, TimeSpan? Within = null)
{
    private readonly bool _isGiven = true;

    internal bool IsDefault => !_isGiven && Level == SharedLevel.One;

    /// <summary>The level, within the usual time.</summary>
    public static implicit operator SharedDemand(SharedLevel level) => new(level);

    internal string Query => FormattableString.Invariant(
        $"?level={LevelWord}{(Within is { } within ? $"&within={(long)Math.Ceiling(within.TotalMilliseconds)}ms" : "")}");

    private string LevelWord =>
        Enum.IsDefined(Level) ? Json.WordOf(Level) : throw new ArgumentOutOfRangeException(nameof(Level), Level, "there is no such level");
}

/// <summary>The answer to a read or a write of shared data.</summary>
/// <param name="Value">The value as the nodes below have it; after a write, with that write.</param>
/// <param name="Level">The level that was asked for.</param>
/// <param name="Reached">The highest level that the nodes make up.</param>
/// <param name="Nodes">The nodes that answered: a read is merged from them; a write is on the disks of all of them.</param>
/// <param name="Members">How many members the cluster has.</param>
public sealed record SharedAnswer<T>(T Value, SharedLevel Level, SharedLevel Reached, IReadOnlyList<string> Nodes, int Members)
{
    /// <summary>
    /// Whether enough nodes answered in time. If not, a write is kept at the nodes that did and spreads to the others later: do not
    /// repeat it. A read that does not reach its level has no answer.
    /// </summary>
    public bool IsReached => Reached >= Level;
}

/// <summary>What kind of shared data a name has. One name can stand for one of each kind.</summary>
public enum SharedKind
{
    /// <summary>A number that is increased and decreased.</summary>
    Counter,

    /// <summary>Enabled, or not yet.</summary>
    Flag,

    /// <summary>Texts, each at most once.</summary>
    Set,

    /// <summary>Texts by key; the last writer of a key wins.</summary>
    Map,
}

/// <summary>One name in the list of shared data.</summary>
/// <param name="Kind">What it is.</param>
/// <param name="Name">Its name.</param>
public readonly record struct SharedName(SharedKind Kind, string Name);
