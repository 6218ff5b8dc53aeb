namespace ActorCluster;

/// <summary>
/// The requirements of a read: its consistency level, maximum age and minimum revision. A <see cref="Consistency"/> value converts to this
/// type implicitly.
/// </summary>
/// <param name="Consistency">The consistency level.</param>
/// <param name="MaxAge">
/// The maximum age of a <see cref="Consistency.Bounded"/> read, which must be positive. Must be zero at the other levels.
/// </param>
/// <param name="MinRevision">
/// The lowest revision of the key-value store that the answer may come from. The node waits until it has applied that revision. Zero allows
/// any revision. Works with every level.
/// </param>
internal readonly record struct ReadDemand(Consistency Consistency, TimeSpan MaxAge = default, long MinRevision = 0)
{
    public static implicit operator ReadDemand(Consistency consistency) => new(consistency);

    /// <summary>Why this combination of values is invalid; null if it is valid.</summary>
    public string? Error => this switch
    {
        { Consistency: Consistency.Bounded, MaxAge.Ticks: <= 0 } =>
            "a bounded read needs the greatest age that it may have, more than nothing",
        { Consistency: not Consistency.Bounded, MaxAge.Ticks: not 0 } => "only a bounded read has a greatest age",
        { MinRevision: < 0 } => "a revision is not negative",
        _ => null,
    };
}
