namespace ActorCluster.Access;

/// <summary>What a node knows of the cluster's users. They are in the default space's log, and hold in all spaces. Thread-safe.</summary>
internal sealed class NodeUsers(IReplica log, NodeView view, Task whenServing)
{
    public AppliedAuth Current => view.Auth.Current;

    /// <summary>Whether a leader has confirmed this node's state since its start.</summary>
    public bool AreConfirmed => whenServing.IsCompletedSuccessfully;

    /// <summary>False while the log of a node that has just started may hold changes of users that it has not applied.</summary>
    public bool AreKnown => AreConfirmed || view.Auth.WhenRecovered is { IsCompletedSuccessfully: true, Result: true };

    /// <summary>Whether causes of failures are shown without a login.</summary>
    public bool ShowsCauses => !Current.State.IsEnabled && AreKnown;

    public bool HasLeader => view.Member.Leader is not null;

    public Task CatchUpAsync(ReadDemand level, CancellationToken cancellation) => log.CatchUpAsync(level, cancellation);
}
