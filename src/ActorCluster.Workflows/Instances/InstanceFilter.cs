using Microsoft.DurableTask.Client;

namespace ActorCluster.Workflows;

/// <summary>Chooses the instances that match all values that are set. Bounds are inclusive.</summary>
public sealed record InstanceFilter
{
    /// <summary>The workflow's name, in any case.</summary>
    public string? Name { get; init; }

    /// <summary>The status. A canceled instance is <see cref="OrchestrationRuntimeStatus.Terminated"/>.</summary>
    public OrchestrationRuntimeStatus? Status { get; init; }

    /// <summary>The beginning of the ID. A list is then ordered by ID.</summary>
    public string? IdPrefix { get; init; }

    /// <summary>Tags that the instance was started with. A null value matches any.</summary>
    public Dictionary<string, string?> Tags { get; init; } = [];

    /// <summary>The earliest start.</summary>
    public DateTimeOffset? CreatedFrom { get; init; }

    /// <summary>The latest start.</summary>
    public DateTimeOffset? CreatedTo { get; init; }

    /// <summary>The earliest end.</summary>
    public DateTimeOffset? EndedFrom { get; init; }

    /// <summary>The latest end.</summary>
    public DateTimeOffset? EndedTo { get; init; }

    /// <summary>How long one of the instance's current waits has lasted at least.</summary>
    public TimeSpan? Waited { get; init; }

    internal string ToQuery()
    {
        (string Name, string? Value)[] values =
        [
            ("name", Name), ("status", Status?.ToString().ToLowerInvariant()), ("prefix", IdPrefix),
            ("createdFrom", CreatedFrom?.ToString("O")), ("createdTo", CreatedTo?.ToString("O")),
            ("endedFrom", EndedFrom?.ToString("O")), ("endedTo", EndedTo?.ToString("O")),
            ("waited", Waited is { } waited ? $"{(long)waited.TotalMilliseconds}ms" : null),
            .. Tags.Select(tag => ("tag", tag.Value is null ? tag.Key : $"{tag.Key}={tag.Value}")),
        ];
        var set = values.Where(each => each.Value is not null);
        return string.Join('&', set.Select(each => $"{each.Name}={Uri.EscapeDataString(each.Value!)}"));
    }
}
