using System.Text.Json.Serialization;
using ActorCluster.Settings;
using Akka.Event;

namespace ActorCluster;

/// <summary>Why a node shut itself down.</summary>
public enum NodeFailureKind
{
    /// <summary>A safety invariant was violated, or a component of the node has failed.</summary>
    Broken,

    /// <summary>The node's data are damaged.</summary>
    Damaged,

    /// <summary>The node is no longer a member of the cluster.</summary>
    Removed,

    /// <summary>The node's data are not its own latest data, or belong to another member or another cluster.</summary>
    Refused,

    /// <summary>
    /// The other members have quarantined this process: they treat it as dead, as they do a removed member. After a restart, the node
    /// learns whether it was removed.
    /// </summary>
    Quarantined,

    /// <summary>
    /// The node can neither join nor bootstrap a cluster: no cluster knows it, the initial members' settings differ, or its backup cannot
    /// be restored.
    /// </summary>
    NotAdmitted,
}

/// <summary>Describes the failure that made a node shut itself down.</summary>
/// <param name="What">What happened, and in which component.</param>
/// <param name="Cause">The exception that caused the failure, if any.</param>
/// <param name="Kind">The kind of failure.</param>
public sealed record NodeFailure(string What, [property: JsonIgnore] Exception? Cause, NodeFailureKind Kind)
{
    /// <summary>The node began with an empty folder, and is to ask the cluster to admit it as a new member.</summary>
    internal bool AsksToJoin { get; init; }
}

/// <summary>
/// Stops the node permanently if continuing could lose an acknowledged write: a safety invariant is violated, the journal or all snapshots
/// are damaged, or an actor of the log has failed. Also stops a node that is no longer a member. No actor restarts with a partial state.
/// A fault of a space stops only that space's replica.
/// </summary>
internal sealed class NodeFault(LogScope scope)
{
    private NodeFailure? _failure;

    public NodeFailure? Failure => Volatile.Read(ref _failure);

    /// <summary>Stops a node that began with an empty folder, so that its host can have it admitted as a new member.</summary>
    public void StopToJoin(string what, NodeFailureKind kind)
    {
        if (Interlocked.CompareExchange(ref _failure, new NodeFailure(what, null, kind) { AsksToJoin = true }, null) is null)
        {
            scope.System.Log.Warning("{0}. It asks to be admitted as a new member.", what);
            _ = scope.System.Terminate();
        }
    }

    /// <summary>
    /// The first report stops the node. Later reports are consequences of the first, and are only logged if they have a cause.
    /// </summary>
    public void Report(string what, Exception? cause, NodeFailureKind kind = NodeFailureKind.Broken)
    {
        if (cause?.GetBaseException() is DamagedFileException damage)
        {
            (what, kind) = (damage.Message, NodeFailureKind.Damaged);
        }

        what = HeapLimit.IsExhaustedBy(cause) ? $"{what}; {HeapLimit.Exhausted}" : what;
        var first = Interlocked.CompareExchange(ref _failure, new NodeFailure(what, cause, kind), null) is null;
        var system = scope.System;
        if (first && scope.Space is not null)
        {
            var level = kind == NodeFailureKind.Removed ? LogLevel.DebugLevel : LogLevel.ErrorLevel;
            system.Log.Log(level, cause, "This node's replica of space {0} stops: {1}", scope.Space, what);
            scope.Stop();
        }
        else if (first)
        {
            var promise = kind is NodeFailureKind.Broken or NodeFailureKind.Quarantined ? "; nothing that it acknowledged is lost" : "";
            system.Log.Error(cause, "FATAL: {0}. The node stops{1}.", what, promise);
            scope.Stop();
        }
        else if (cause is not null)
        {
            system.Log.Warning(cause, "While the node stops: {0}", what);
        }
    }
}
