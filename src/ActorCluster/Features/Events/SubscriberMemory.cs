using ActorCluster.Core.Events;

namespace ActorCluster.Events;

/// <summary>
/// Room for the page that one subscriber is being sent. While the node has none, pages are small, and only large events wait.
/// </summary>
/// <param name="budget">Of all subscribers of the node.</param>
/// <param name="abort">Closes the subscriber's connection.</param>
internal sealed class SubscriberMemory(MemoryBudget budget, Action abort) : IDisposable
{
    private MemoryBudget.Claim? _claim;

    /// <summary>How many bytes of events are worth reading now.</summary>
    public int PageBytes(int most) => budget.HasRoomFor(2L * most) ? most : Math.Min(most, MemoryBudget.SmallBytes / 2);

    /// <summary>Shortens a page to what has room. If nothing is left, it waits for room, and the caller reads the page again.</summary>
    public async ValueTask FitAsync(List<Event> page, CancellationToken cancellation)
    {
        var bytes = page.Sum(EventJson.BytesInTransfer);
        _claim ??= bytes > MemoryBudget.SmallBytes ? budget.TryTake(bytes, abort) : null;
        var (room, count) = (_claim?.Bytes ?? MemoryBudget.SmallBytes, 0);
        while (count < page.Count && (room -= EventJson.BytesInTransfer(page[count])) >= 0)
        {
            count++;
        }

        var missing = count == 0 && page.Count > 0 ? EventJson.BytesInTransfer(page[0]) : 0;
        page.RemoveRange(count, page.Count - count);
        if (page.Count == 0)
        {
            Release();
            _claim = missing > 0 ? await budget.TakeAsync(missing, abort, cancellation) : null;
        }
    }

    /// <summary>The subscriber has taken a part of the page.</summary>
    public void Moved() => _claim?.Moved();

    /// <summary>The subscriber has taken the page.</summary>
    public void Release()
    {
        _claim?.Dispose();
        _claim = null;
    }

    public void Dispose() => Release();
}
