namespace ActorCluster.Timelines;

/// <summary>A page of an instance's steps. Repeat the request with <c>after</c> until <c>Next</c> is null.</summary>
internal sealed record StepPage(IReadOnlyList<StepReply> Steps, string? Next);

/// <summary>One step as the workflow's code has it, with all its attempts. Values are cut after 16,000 characters.</summary>
/// <param name="Number">From 1.</param>
/// <param name="Kind">activity, commit, child, timer, wait, signal, send, entity, lock, operator, or own for the product's own.</param>
/// <param name="Name">The code's name for it.</param>
/// <param name="Outcome">waiting, retrying, completed, failed, refused, skipped, canceled, timedout or abandoned.</param>
/// <param name="StartedAt">The time of the first attempt.</param>
/// <param name="Attempts">How often the code has called it.</param>
internal sealed record StepReply(int Number, string Kind, string Name, string Outcome, DateTimeOffset StartedAt, int Attempts)
{
    /// <summary>Null while it is open, and for a step that takes no time.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>When a timer fires, or the next attempt begins.</summary>
    public DateTimeOffset? DueAt { get; init; }

    public bool IsCompensation { get; init; }

    public string? Input { get; init; }

    public string? Result { get; init; }

    /// <summary>That of the last attempt; while the step retries, that of the last failed one.</summary>
    public string? Error { get; init; }

    /// <summary>The instances or entities that it is for.</summary>
    public IReadOnlyList<string> Targets { get; init; } = [];

    /// <summary>The stream that it waits for, or the only one that it commits to.</summary>
    public string? Topic { get; init; }

    /// <inheritdoc cref="Topic"/>
    public string? Key { get; init; }

    /// <summary>The types of a commit's first events.</summary>
    public IReadOnlyList<string> Events { get; init; } = [];

    /// <summary>A commit's JSON.</summary>
    public string? Commit { get; init; }

    /// <summary>The cluster's response to that commit, unless the step has a result of its own.</summary>
    public string? Committed { get; init; }

    /// <summary>The user who has skipped or failed it. Only an administrator sees that, and only while the audit trail has it.</summary>
    public string? Operator { get; init; }

    /// <summary>That operator's reason.</summary>
    public string? Reason { get; init; }

    /// <summary>The latest of the attempts before the last one.</summary>
    public IReadOnlyList<EarlierAttemptReply> Earlier { get; init; } = [];
}

/// <summary>A failed attempt. That at a child has the child's ID.</summary>
internal sealed record EarlierAttemptReply(int Number, DateTimeOffset At, string? Error, string? Target);
