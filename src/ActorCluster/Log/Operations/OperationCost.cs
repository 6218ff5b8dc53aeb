namespace ActorCluster.Modules.Declaring;

/// <summary>The limited resources that an operation may use. A node checks them before the operation enters the log.</summary>
internal readonly record struct OperationCost
{
    public bool NeedsKeySpace { get; init; }

    public bool NeedsHeap { get; init; }

    /// <summary>A command that begins with this operation is exempt from most limits, so that a running saga can finish.</summary>
    public bool ContinuesSaga { get; init; }

    /// <summary>The topic that the operation creates unless it exists.</summary>
    public string? Topic { get; init; }

    /// <summary>The consumer group that the operation creates unless it exists.</summary>
    public (string Topic, string Group)? Group { get; init; }

    /// <summary>The ID of the saga that the operation creates unless it exists.</summary>
    public string? Saga { get; init; }
}
