using ActorCluster.Client;

namespace ActorCluster.EntityFrameworkCore.Projecting;

internal enum FillState
{
    Behind,
    Reached,

    /// <summary>The table is a projection whose next events are gone.</summary>
    Lost,
}

/// <summary>The end of one table's topic in one space when the fill of a local file began. One caller uses it at a time.</summary>
/// <param name="table">The table or one topic of a projection.</param>
/// <param name="space">Null for the space of the host's client.</param>
internal sealed class FillTarget(ProjectionTable table, string? space)
{
    private TopicEnd? _end;
    private long _position;

    public ProjectionTable Table => table;

    /// <summary>The topics of one projection are merged, so they stand still together.</summary>
    public string WholeName => table.Shared?.Name ?? table.Name;

    public bool IsOfTenant => space is not null;

    public string Progress => $"'{table.Name}' is at offset {_position} of {_end?.LastOffset}";

    public async Task<FillState> CheckAsync(CancellationToken cancellation)
    {
        using var scope = SpaceScope.Replace(space);
        _end ??= await table.Source.ReadEndAsync(cancellation);
        _position = (await table.ReadProgressAsync(cancellation)).Position;
        if (_position >= _end.LastOffset)
        {
            return FillState.Reached;
        }

        var first = await table.Source.FirstOffsetAsync(cancellation);
        var lacksEvents = first > _position + 1 || (_position == 0 && await table.Source.IsCompactedAsync(cancellation));
        if (table is ClassProjection && lacksEvents)
        {
            return FillState.Lost;
        }

        // The position never reaches the end if the last events were erased.
        var next = await table.Source.FindAsync(TopicStart.Offset(Math.Max(_position + 1, first)), cancellation);
        return next?.Offset <= _end.LastOffset ? FillState.Behind : FillState.Reached;
    }
}
