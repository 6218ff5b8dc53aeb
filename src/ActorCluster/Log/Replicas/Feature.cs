using ActorCluster.Telemetry;

namespace ActorCluster.Replicas;

/// <summary>
/// Declares a feature. A node starts it in every replica that it hosts. The declaration has no state: that is in the services of a
/// replica or a node.
/// </summary>
internal abstract class Feature
{
    /// <summary>The kinds of operation that the feature writes to the log. Tools that read a log without a node use them too.</summary>
    public virtual IEnumerable<IOperationSet> Operations => [];

    /// <summary>
    /// Adds the feature's services to a replica, and starts its actors. The features that are listed before this one have started. The
    /// log has not, so no notification is missed.
    /// </summary>
    public abstract void Start(Replica replica);

    /// <summary>
    /// The feature's current problems, for the replica's status. The node logs each one that lasts. Any thread may call this, and it must
    /// not block.
    /// </summary>
    /// <param name="replica">The replica.</param>
    /// <param name="withCauses">False if the caller may have no login. A cause can quote data.</param>
    public abstract IEnumerable<string> Warnings(Replica replica, bool withCauses);

    /// <summary>Why clients must not be sent to a node although it can read; null if they may. Like a warning, it must not block.</summary>
    public virtual string? Unreadiness(LocalNode node) => null;

    /// <summary>The problems that degrade an application's health check, although its node serves. They quote no data.</summary>
    public virtual IEnumerable<string> Degradations(LocalNode node) => [];

    /// <summary>Further <see cref="Warnings"/> of this replica, which have a link into the dashboard or an alert of their own.</summary>
    public virtual IEnumerable<Concern> Concerns(Replica replica, bool withCauses) => [];

    /// <summary>The warnings about the replicated state, which is the same at every member, as far as a viewer may read it.</summary>
    public virtual IEnumerable<Concern> ClusterConcerns(Replica replica, Viewer viewer) => [];

    /// <summary>Whether the default space warns for all spaces. The others then show the feature's lines only in the dashboard.</summary>
    public virtual bool WarnsForNode => false;

    /// <summary>The names of the dashboard's views that have something to show. Only those get a tab.</summary>
    public virtual IEnumerable<string> ViewsInUse(Replica replica, Viewer viewer) => [];

    /// <summary>The ages of the copies that this feature has made of the replica's data, for the dashboard.</summary>
    public virtual BackupAges? Copies(Replica replica) => null;

    public virtual IEnumerable<Metric> Metrics(Replica replica) => [];
}
