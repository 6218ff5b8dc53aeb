using ActorCluster.Core;

namespace ActorCluster;

/// <summary>
/// Declares a feature. A node starts it in every replica that it hosts. The declaration has no state: that is in the services of a
/// replica or a node.
/// </summary>
internal abstract class Feature
{
    /// <summary>The kinds of operation that the feature writes to the log. Tools that read a log without a node use them too.</summary>
    public abstract IEnumerable<IOperationSet> Operations { get; }

    /// <summary>
    /// Adds the feature's services to a replica, and starts its actors. The features that are listed before this one have started. The
    /// log has not, so no notification is missed.
    /// </summary>
    public abstract void Start(Replica replica);

    /// <summary>The feature's problems, for the replica's status. Any thread may call this, and it must not block.</summary>
    /// <param name="replica">The replica.</param>
    /// <param name="withCauses">False if the caller may have no login. A cause can quote data.</param>
    public abstract IEnumerable<string> Warnings(Replica replica, bool withCauses);

    /// <summary>Looks for problems that raise no error. The node's checkup calls this regularly, and logs each new one.</summary>
    public virtual IEnumerable<string> Check(Replica replica) => [];

    /// <summary>Copies what a leaving member holds outside the log.</summary>
    /// <returns>Why the member cannot be removed yet; null if it can.</returns>
    public virtual Task<string?> PrepareRemovalAsync(Replica replica, NodeId leaving) => Task.FromResult<string?>(null);
}
