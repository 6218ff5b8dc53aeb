using ActorCluster.Sagas.Calls;
using ActorCluster.Sagas.Children;
using ActorCluster.Settings;

namespace ActorCluster.Sagas.Running;

/// <summary>What all sagas of one leader are run with.</summary>
/// <param name="Service">The node's definitions, calls, limits and warnings.</param>
/// <param name="Settings">Attempts and times.</param>
/// <param name="Time">The leader's clock.</param>
/// <param name="Term">The term in which it leads.</param>
internal sealed record SagaLeader(SagaService Service, SagaSettings Settings, TimeProvider Time, long Term)
{
    /// <summary>Null outside a test's fault mode.</summary>
    public Client.Values.FaultInjector? Faults { get; init; }

    public SagaRegistry Registry => Service.Registry;

    /// <summary>When it began to lead.</summary>
    public long SinceUnixMs { get; init; }

    /// <summary>Null before the first term.</summary>
    public LateActions? Late { get; init; }

    /// <summary>Null before the first term.</summary>
    public EarlyEvents? Early { get; init; }

    public Core.Auth.AuthState Auth => Service.Auth();

    public long NowUnixMs => Time.GetUtcNow().ToUnixTimeMilliseconds();
}
