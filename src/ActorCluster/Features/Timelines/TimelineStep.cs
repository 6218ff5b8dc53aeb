namespace ActorCluster.Timelines;

/// <summary>An item that can find its neighbors. A step exists only for things that the caller may read.</summary>
internal class TimelineStep(TimelineItem item)
{
    /// <summary>The most effects of one kind that a step lists.</summary>
    protected const int MaxEffects = 20;

    public TimelineItem Item { get; protected set; } = item;

    /// <summary>Equal for two steps of the same thing; null for a step without neighbors.</summary>
    public virtual string? Identity => null;

    public virtual Task<TimelineStep?> CauseAsync() => Task.FromResult<TimelineStep?>(null);

    public virtual Task<List<TimelineStep>> EffectsAsync() => Task.FromResult<List<TimelineStep>>([]);

    public void MarkIncomplete() => Item = Item with { HasMore = true };

    protected static DateTimeOffset TimeOf(long unixMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(unixMs, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));

    /// <summary>Takes <see cref="MaxEffects"/> of a list, and marks the item if that leaves some out.</summary>
    protected IEnumerable<T> Limited<T>(IReadOnlyList<T> effects)
    {
        if (effects.Count > MaxEffects)
        {
            MarkIncomplete();
        }

        return effects.Take(MaxEffects);
    }
}
