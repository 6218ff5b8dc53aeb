using ActorCluster.Core;
using ActorCluster.Core.Shared;
using Akka.Actor;

namespace ActorCluster.Shared;

/// <summary>What nodes say to each other about shared data.</summary>
internal interface ISharedWire;

/// <summary>Shared data are in use: a node that has none yet begins to take part. Only nodes whose copy counts say it.</summary>
internal sealed record SharedHello : ISharedWire;

/// <summary>Merge this, and confirm once it is on your disk.</summary>
/// <param name="Request">The sender's number for it; 0: no confirmation.</param>
/// <param name="Key">What it is.</param>
/// <param name="State">The sender's copy.</param>
internal sealed record SharedPush(long Request, string Key, SharedState State) : ISharedWire;

/// <summary>Send me your copy.</summary>
internal sealed record SharedPull(long Request, string Key) : ISharedWire;

/// <summary>Answers both.</summary>
/// <param name="Request">The number that came with it.</param>
/// <param name="By">Who answers.</param>
/// <param name="State">To a pull: the copy. To a push: the copy if there is more in it. Otherwise null.</param>
internal sealed record SharedReply(long Request, NodeId By, SharedState? State) : ISharedWire;

/// <summary>Asks for a <see cref="SharedCopy"/>. A node that cannot use shared data is silent.</summary>
internal sealed record SharedProbe : ISharedWire;

/// <summary>Whether a node has a copy, and whether it counts for reads at a majority.</summary>
internal sealed record SharedCopy(bool Exists, bool Counts) : ISharedWire;

/// <summary>Send me the next <see cref="SharedPage"/> of all that you have.</summary>
internal sealed record SharedFetch(string After) : ISharedWire;

/// <summary>States in the order of their keys; none after the last. As a request: merge these, and answer once they are stored.</summary>
internal sealed record SharedPage(IReadOnlyList<SharedRow> Rows) : ISharedWire;

/// <summary>Answers a page, or a fetch that has failed.</summary>
internal sealed record SharedCopied(bool IsDone) : ISharedWire;

/// <summary>A state as it is stored.</summary>
internal readonly record struct SharedRow(string Key, ReadOnlyMemory<byte> State);

/// <summary>Asks this node for the keys of all that it has.</summary>
internal sealed class SharedListing()
    : TaskCompletionSource<IReadOnlyList<string>>(TaskCreationOptions.RunContinuationsAsynchronously), INoSerializationVerificationNeeded;

/// <summary>
/// One read or write of this node's users. Only <see cref="SharedActor"/> changes it, until its task is completed.
/// </summary>
/// <param name="key">What it concerns.</param>
/// <param name="change">Gives the next state; null to read.</param>
/// <param name="level">At how many nodes.</param>
/// <param name="within">How long to wait for them.</param>
internal sealed class SharedRequest(string key, Func<SharedState?, Writer, SharedState>? change, SharedLevel level, TimeSpan within)
    : TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously), INoSerializationVerificationNeeded
{
    /// <summary>Every key begins with it: an application can have keys of its own in Akka.DistributedData.</summary>
    public const string Prefix = "actorcluster/";

    /// <summary>The answer says what was reached; it comes a little after the time is over.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    /// <summary>Whether a key in Akka.DistributedData is one of shared data.</summary>
    public static bool IsOwn(string id) => id.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Distinguishes the requests of this node.</summary>
    public long Id { get; set; }

    public string Key => key;

    public Func<SharedState?, Writer, SharedState>? Change => change;

    public SharedLevel Level => level;

    public TimeSpan Within => within;

    /// <summary>What the answer shows.</summary>
    public SharedState? State { get; set; }

    /// <summary>What this node alone has.</summary>
    public SharedState? Own { get; set; }

    public HashSet<NodeId> Nodes { get; } = [];

    /// <summary>0 until this node has done its part.</summary>
    public int Members { get; set; }

    /// <summary>Its time was over before this node had done its part.</summary>
    public bool IsLate { get; set; }

    public bool IsReached => Nodes.Count >= SharedAnswer<bool>.Needed(level, Members);
}
