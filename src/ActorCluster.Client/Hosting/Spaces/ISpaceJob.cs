using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Hosting.Spaces;

/// <summary>
/// A consumer, worker or projection of one space. It runs only while the space has work for it, because its streams keep the space awake.
/// It is created, started and asked in the space's <see cref="SpaceScope"/>.
/// </summary>
internal interface ISpaceJob
{
    /// <summary>Changes whenever the job takes work.</summary>
    long Activity { get; }

    /// <summary>Whether the cluster has ever accepted the running job. If not, its problem is null while it merely waits.</summary>
    (bool IsAccepted, WorkProblem? Problem) Acceptance => (true, null);

    /// <summary>Whether work waits or is in flight. Apart from a first setup it must not write, or the space would never rest.</summary>
    Task<bool> HasWorkAsync(CancellationToken cancellation);

    /// <summary>Runs until <paramref name="stop"/>, and then finishes its work until <paramref name="abort"/>. It may run again.</summary>
    Task RunAsync(CancellationToken stop, CancellationToken abort);

    /// <summary>Why the running job is not healthy; null if it is.</summary>
    Task<WorkProblem?> CheckAsync(CancellationToken cancellation);
}

/// <summary>A job that runs in each matching space.</summary>
/// <param name="Name">For logs and the health check.</param>
/// <param name="Spaces">The spaces.</param>
/// <param name="Create">Makes the job of one space.</param>
internal sealed record SpaceJobDefinition(string Name, SpacePattern Spaces, Func<ServedSpace, ISpaceJob> Create)
{
    /// <summary>The job in its instance's report.</summary>
    public required (PartKind Kind, string Name) Part { get; init; }

    /// <summary>Whether it is a workflow worker, for whose connection a test clock waits.</summary>
    public bool IsWorker => Part.Kind == PartKind.Worker;
}

/// <param name="Name">The space.</param>
/// <param name="Cluster">Its client.</param>
/// <param name="IsNew">Whether it has appeared since the host started.</param>
internal sealed record ServedSpace(string Name, ActorClusterClient Cluster, bool IsNew);
