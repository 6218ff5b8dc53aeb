using ActorCluster.Core;
using ActorCluster.Machine.Wire;

namespace ActorCluster.Shared;

/// <summary>How many nodes take part in a read or a write of shared data.</summary>
internal enum SharedLevel
{
    /// <summary>This node alone. Works also if the node is cut off from all others.</summary>
    One,

    /// <summary>More than half of the members. A majority read sees every earlier majority write.</summary>
    Majority,

    /// <summary>All members.</summary>
    All,
}

/// <summary>What a read or a write of shared data asks for. A <see cref="SharedLevel"/> alone stands for itself.</summary>
/// <param name="Level">How many nodes.</param>
/// <param name="Within">How long to wait for them; null: <c>actorcluster.requests.timeout</c>.</param>
internal readonly record struct SharedDemand(SharedLevel Level, TimeSpan? Within = null)
{
    public static implicit operator SharedDemand(SharedLevel level) => new(level);
}

/// <summary>The answer to a read or a write of shared data.</summary>
/// <param name="Value">The value as the nodes below have it; after a write, with that write.</param>
/// <param name="Level">The level that was asked for.</param>
/// <param name="Nodes">The nodes that answered: a read is merged from them; a write is on the disks of all of them.</param>
/// <param name="Members">How many members the cluster has.</param>
internal sealed record SharedAnswer<T>(T Value, SharedLevel Level, IReadOnlyList<NodeId> Nodes, int Members)
{
    /// <summary>
    /// Whether enough nodes answered in time. If not, a write is kept at the nodes that did and spreads to the others later: do not repeat
    /// it.
    /// </summary>
    public bool IsReached => Nodes.Count >= Needed(Level, Members);

    /// <summary>The highest level that the nodes make up.</summary>
    public SharedLevel Reached =>
        Nodes.Count >= Members ? SharedLevel.All
        : Nodes.Count >= Needed(SharedLevel.Majority, Members) ? SharedLevel.Majority
        : SharedLevel.One;

    internal static int Needed(SharedLevel level, int members) => level switch
    {
        SharedLevel.One => 1,
        SharedLevel.Majority => (members / 2) + 1,
        _ => members,
    };
}

/// <summary>What kind of shared data a name has. One name can stand for one of each kind.</summary>
internal enum SharedKind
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
internal readonly record struct SharedName(SharedKind Kind, string Name);

/// <summary>Why a request for shared data was not carried out.</summary>
internal static class SharedFailure
{
    public static CommandFailedException Of(Failure.Types.Code code, string message) => new(new Failure { Code = code, Message = message });
}
