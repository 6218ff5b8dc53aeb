namespace ActorCluster.Workflows;

/// <summary>What a <see cref="FlowLimit"/> is for.</summary>
public enum LimitTarget
{
    /// <summary>The attempts of an activity.</summary>
    Activity,

    /// <summary>The instances of a workflow. Each counts from its first turn to its end.</summary>
    Workflow,
}

/// <summary>
/// The limit of an activity or a workflow, across all workers of a space. Work beyond it waits on disk, and uses no attempt and no
/// timeout. Null leaves a value unset, and 0 for a count or a rate means no limit.
/// </summary>
public sealed record FlowLimit
{
    /// <summary>How many run at once.</summary>
    public int? MaxConcurrent { get; init; }

    /// <summary>How many begin in a second, evenly spaced. 0.1 means one in ten seconds.</summary>
    public double? PerSecond { get; init; }

    /// <summary>How many run at once for each key. All work without a key counts as one key.</summary>
    public int? MaxConcurrentPerKey { get; init; }

    /// <summary>How many begin in a second for each key.</summary>
    public double? PerSecondPerKey { get; init; }

    /// <summary>
    /// The member of the input's JSON that is the key, such as <c>customer.id</c>, in any case; <c>$</c> for the input itself. A key in
    /// the options of a call or a start takes precedence.
    /// </summary>
    public string? KeyFrom { get; init; }

    /// <summary>The priority of work whose options give none: from -100 to 100, the highest first.</summary>
    public int? Priority { get; init; }
}
