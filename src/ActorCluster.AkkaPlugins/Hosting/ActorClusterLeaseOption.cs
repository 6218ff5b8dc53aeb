using Akka.Actor.Setup;
using Akka.Hosting;
using Akka.Hosting.Coordination;

namespace ActorCluster.AkkaPlugins;

/// <summary>
/// Names the lease in the options of the resolver, a singleton or a shard region. Give it to
/// <see cref="ActorClusterHosting.WithActorClusterLease"/> too, which applies it. Null leaves a setting as HOCON has it.
/// </summary>
public sealed class ActorClusterLeaseOption : LeaseOptionBase
{
    /// <inheritdoc />
    public override string ConfigPath => ActorClusterPlugins.Lease;

    /// <inheritdoc />
    public override Type Class => typeof(ActorClusterLease);

    /// <summary>A lease that is not renewed for so long is free.</summary>
    public TimeSpan? HeartbeatTimeout { get; set; }

    /// <summary>Between renewals; less than half of <see cref="HeartbeatTimeout"/>.</summary>
    public TimeSpan? HeartbeatInterval { get; set; }

    /// <summary>Acquire and Release fail after so long without an answer.</summary>
    public TimeSpan? LeaseOperationTimeout { get; set; }

    /// <summary>A split-brain resolver that gets no answer for so long downs its own side. Zero: it asks until it gets one.</summary>
    public TimeSpan? ResolverTimeout { get; set; }

    /// <inheritdoc />
    public override void Apply(AkkaConfigurationBuilder builder, Setup? setup = null) => builder.Set(
        ConfigPath,
        ("heartbeat-timeout", HeartbeatTimeout),
        ("heartbeat-interval", HeartbeatInterval),
        ("lease-operation-timeout", LeaseOperationTimeout),
        ("resolver-timeout", ResolverTimeout));
}
