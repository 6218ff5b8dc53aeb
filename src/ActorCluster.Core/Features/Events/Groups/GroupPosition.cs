namespace ActorCluster.Core.Events;

/// <summary>How far a consumer group is.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Group">The group.</param>
/// <param name="Position">The last offset that it has acknowledged.</param>
internal readonly record struct GroupPosition(string Topic, string Group, Offset Position)
{
    /// <summary>How many of its dead letters can be redriven.</summary>
    public int DeadLetters { get; init; }

    /// <inheritdoc cref="GroupStatus.BlockedKeys"/>
    public int BlockedKeys { get; init; }

    /// <inheritdoc cref="GroupStatus.Waiting"/>
    public int Waiting { get; init; }

    /// <summary>How many events were removed before it had handled them, since that was last dismissed.</summary>
    public long Missed { get; init; }
}
