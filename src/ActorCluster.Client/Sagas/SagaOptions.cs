namespace ActorCluster.Client;

/// <summary>How a saga is started. A repeated start of the same saga keeps the options of the first one.</summary>
public sealed record SagaOptions
{
    /// <summary>The saga's ID; null: a new one.</summary>
    public string? Id { get; init; }

    /// <summary>No step begins before this time; null: at once.</summary>
    public DateTimeOffset? StartAt { get; init; }

    /// <summary>The version of the definition; null: the highest one that the node knows.</summary>
    public int? Version { get; init; }
}

/// <summary>Which sagas are listed. A property that is null lets all pass.</summary>
public sealed record SagaFilter
{
    /// <summary>Their status.</summary>
    public SagaStatus? Status { get; init; }

    /// <summary>The name of their definition.</summary>
    public string? Definition { get; init; }

    /// <summary>The version of their definition.</summary>
    public int? Version { get; init; }

    /// <summary>The beginning of their ID.</summary>
    public string? IdPrefix { get; init; }

    /// <summary>The saga that has started them.</summary>
    public string? Parent { get; init; }

    /// <summary>What they wait for: see <see cref="SagaNext.Waiting"/>.</summary>
    public string? Waiting { get; init; }

    /// <summary>They were started at this time or later.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>They were started before this time.</summary>
    public DateTimeOffset? Until { get; init; }

    internal string Query()
    {
        (string Name, string? Value)[] parameters =
        [
            ("status", $"{Status}"), ("definition", Definition), ("version", $"{Version}"), ("prefix", IdPrefix), ("parent", Parent),
            ("waiting", Waiting), ("since", $"{Since:O}"), ("until", $"{Until:O}"),
        ];
        var given = parameters.Where(each => !string.IsNullOrEmpty(each.Value));
        return string.Join('&', given.Select(each => $"{each.Name}={Uri.EscapeDataString(each.Value!)}"));
    }
}
