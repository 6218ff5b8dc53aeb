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
    /// <summary>Null in simulations, where steps run on the actor's thread.</summary>
    public CodeCalls? Calls { get; init; }

    /// <summary>When it began to lead.</summary>
    public long SinceUnixMs { get; init; }

    /// <summary>Null without <see cref="Calls"/>.</summary>
    public LateActions? Late { get; init; }

    /// <summary>Null before the first term.</summary>
    public EarlyEvents? Early { get; init; }

    public StrandedSagas? Stranded { get; init; }

    public SagaWarnings? Warnings { get; init; }

    /// <summary>For the calls of all sagas; null: no limit.</summary>
    public MemoryBudget? Memory { get; init; }

    /// <summary>Counts the HTTP calls of all sagas, each as 1; null: no limit.</summary>
    public MemoryBudget? Connections { get; init; }

    /// <summary>Why sagas must stop multiplying; null if they may go on.</summary>
    public Func<string?> CapacityProblem { get; init; } = () => null;

    public Func<Core.Auth.AuthState> Auth { get; init; } = () => Core.Auth.AuthState.Empty;

    public long NowUnixMs => Time.GetUtcNow().ToUnixTimeMilliseconds();
}
