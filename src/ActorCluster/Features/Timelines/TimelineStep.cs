using ActorCluster.Core.Audit;
using ActorCluster.Core.Timelines;

namespace ActorCluster.Timelines;

/// <summary>An item that can find its neighbors. A step exists only for things that the caller may read.</summary>
internal class TimelineStep(TimelineItem item)
{
    /// <summary>The most effects of one kind that a step lists.</summary>
    public const int MaxEffects = 20;

    public TimelineItem Item { get; protected set; } = item;

    /// <summary>Equal for two steps of the same thing; null for a step without neighbors.</summary>
    public virtual string? Identity => null;

    /// <summary>Null unless operators can act on this step.</summary>
    public virtual ActionFilter? Actions => null;

    /// <summary>Narrows the matches of <see cref="Actions"/>, the oldest first, to those that concern this step.</summary>
    public virtual Task<List<AuditRecord>> ChooseAsync(List<AuditRecord> matches) => Task.FromResult(matches);

    public virtual Task<TimelineStep?> CauseAsync() => Task.FromResult<TimelineStep?>(null);

    public virtual Task<List<TimelineStep>> EffectsAsync() => Task.FromResult<List<TimelineStep>>([]);

    public void MarkIncomplete() => Item = Item with { HasMore = true };

    public static DateTimeOffset TimeOf(long unixMs) =>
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
