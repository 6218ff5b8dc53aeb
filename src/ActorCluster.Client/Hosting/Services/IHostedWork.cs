using ActorCluster.Client.Messages;
using ActorCluster.Client.Wire;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorCluster.Client.Hosting.Services;

/// <summary>One kind of a host's background work: its consumers, its workflow worker, its database's workers, or its spaces.</summary>
internal interface IHostedWork
{
    /// <summary>Whether requests and the other work wait for it, as they do for tables and the outbox. It then stops last.</summary>
    bool IsAwaited => false;

    /// <summary>The reports of its tables, from memory.</summary>
    IEnumerable<CarriedTable> Tables => [];

    /// <summary>How its parts do. Health checks and the instance's report both come from this. It makes no call to a database.</summary>
    Task<IEnumerable<WorkPart>> CheckAsync(CancellationToken cancellation);

    /// <summary>The parts that the cluster has never accepted, from memory. A part has no problem while it merely waits.</summary>
    IEnumerable<WorkPart> Unaccepted => [];

    /// <summary>Finds the mistakes that would fail its start, without the cluster.</summary>
    /// <exception cref="InvalidOperationException">There is one.</exception>
    Task ValidateAsync() => Task.CompletedTask;

    ClaimOrder ClaimOrder => ClaimOrder.Trial;

    /// <summary>Waits for the cluster's decision on its names.</summary>
    /// <returns>A message for each refusal, such as a name that another service owns.</returns>
    Task<IEnumerable<string>> FindRefusalsAsync(CancellationToken cancellation) => Task.FromResult<IEnumerable<string>>([]);

    /// <summary>Takes no further work, finishes what it has until the host's timeout, and leaves the rest to other instances.</summary>
    Task DrainAsync(CancellationToken hostTimeout);
}

/// <summary>What <see cref="IHostedWork.FindRefusalsAsync"/> changes in the cluster. A start asks in this order, until a refusal.</summary>
internal enum ClaimOrder
{
    Trial,
    TakesNames,
    Irreversible,
    RecordsBuild,
}

/// <summary>A part of an instance. Several results with the same kind and name describe one part.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="Name">The name that operators see.</param>
/// <param name="Problem">Null while it is healthy.</param>
internal sealed record WorkPart(PartKind Kind, string Name, WorkProblem? Problem)
{
    private const int MaxShownProblems = 20;

    /// <summary>Goes before the problem in a health check's description.</summary>
    public string Subject { get; init; } = Name;

    public static HealthCheckResult HealthOf(IEnumerable<WorkPart> parts, HealthStatus failure, Dictionary<string, object>? data = null)
    {
        var problems = parts.Where(part => part.Problem is not null).Select(part => $"{part.Subject}: {part.Problem!.Text}").ToList();
        var more = problems.Count > MaxShownProblems ? $"; and {problems.Count - MaxShownProblems} more" : "";
        return problems.Count == 0
            ? HealthCheckResult.Healthy(data: data)
            : new(failure, string.Join("; ", problems.Take(MaxShownProblems)) + more, data: data);
    }
}
