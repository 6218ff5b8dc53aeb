using ActorCluster.Sagas.Calls;
using ActorCluster.Sagas.Children;
using ActorCluster.Settings;

namespace ActorCluster.Sagas;

/// <summary>What all sagas of one leader are run with.</summary>
/// <param name="Registry">The definitions that this node knows.</param>
/// <param name="Settings">Attempts and times.</param>
/// <param name="Time">The leader's clock.</param>
/// <param name="Term">The term in which it leads.</param>
internal sealed record SagaLeader(SagaRegistry Registry, SagaSettings Settings, TimeProvider Time, long Term)
{
    /// <summary>The node's calls, limits and warnings. Null in simulations, where steps run on the actor's thread.</summary>
    public SagaService? Service { get; init; }

    /// <summary>When it began to lead.</summary>
    public long SinceUnixMs { get; init; }

    /// <summary>Null without <see cref="Service"/>.</summary>
    public LateActions? Late { get; init; }

    /// <summary>Null before the first term.</summary>
    public EarlyEvents? Early { get; init; }

    public Core.Auth.AuthState Auth => Service?.Auth() ?? Core.Auth.AuthState.Empty;

    public long NowUnixMs => Time.GetUtcNow().ToUnixTimeMilliseconds();
}
