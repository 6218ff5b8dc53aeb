using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.EntityFrameworkCore.Tables;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// Puts a topic's erasures between the events of another run. An erasure is no event, so each batch first asks for new ones.
/// <code>
/// the topic        1 ann, 2 bob, ann is erased, 3 ann
/// the projection   1 (if it was read in time), 2, the erasure, 3
/// </code>
/// </summary>
internal sealed class ErasingRun(ClassProjection projection, ProjectionErasures erasures, ProjectionRun inner)
    : ProjectionRun(inner.Progress)
{
    private readonly SqliteBytes _bytes = new(projection.Database);

    private bool _isDue;

    /// <summary>An event up to this offset that still comes was read before its erasure, and must not bring its rows back.</summary>
    private long _passedThrough;

    public override TimeSpan UntilNextStep => _isDue ? TimeSpan.Zero : TimeSpan.MaxValue;

    public override void Notice(ProjectionProgress stored, TopicEnd end) => _isDue = end.LastErasure != Progress.Erasure;

    public override Task ReleaseAsync() => _bytes.TruncateLogAsync(Progress.Erasure);

    public override async Task<bool> ApplyAsync(IReadOnlyList<Event> events, CancellationToken cancellation)
    {
        var last = events[^1].Offset;
        return await FollowAsync(ReachAsync, cancellation) && await ApplyThroughAsync(last);

        async Task<Reach> ReachAsync(long offset) =>
            offset >= last ? Reach.Later : await ApplyThroughAsync(offset) ? Reach.Reached : Reach.Fenced;

        async Task<bool> ApplyThroughAsync(long offset)
        {
            var after = Math.Max(Progress.Position, _passedThrough);
            List<Event> next = [.. events.Where(each => each.Offset > after && each.Offset <= offset)];
            var isOwner = next.Count == 0 || await inner.ApplyAsync(next, cancellation);
            Progress = inner.Progress with { Erasure = Progress.Erasure };
            return isOwner;
        }
    }

    public override async Task<bool> StepAsync(CancellationToken cancellation)
    {
        var isOwner = await FollowAsync(ReachAsync, cancellation);
        _isDue = false;
        return isOwner;

        // The position never reaches the offset if the last events before it are erased.
        async Task<Reach> ReachAsync(long offset) =>
            Progress.Position < offset && (await projection.Source.FindNextAsync(Progress, cancellation))?.Offset <= offset
                ? Reach.Later
                : Reach.Reached;
    }

    /// <param name="reach">Applies the events through an offset, if it can.</param>
    /// <param name="cancellation">Gives up.</param>
    private async Task<bool> FollowAsync(Func<long, Task<Reach>> reach, CancellationToken cancellation)
    {
        ErasuresReply page;
        var after = Progress.Erasure!.Value;
        var fromOffset = 0L;
        do
        {
            page = await erasures.ReadAfterAsync(after, cancellation);
            var feedLacksFollowedErasure = after > 0 && page.LastErasure != after && !page.IsContinuation;
            if (feedLacksFollowedErasure)
            {
                // A restore may have taken the log back, so new erasures can have lower indexes. Those before the position were followed.
                fromOffset = Progress.Position;
                page = await erasures.ReadAfterAsync(0, cancellation);
            }

            foreach (var entry in page.Streams.Where(each => each.LastOffset >= fromOffset).GroupBy(each => each.Erasure!.Value))
            {
                var offset = entry.Max(each => each.LastOffset!.Value);
                var reached = await reach(offset);
                if (reached != Reach.Reached || !await EraseAsync(entry, entry.Key, cancellation))
                {
                    _isDue = true;
                    return reached == Reach.Later;
                }

                _passedThrough = offset;
            }

            after = page.Streams is [.., var newest] ? newest.Erasure!.Value : after;
        }
        while (page.Next is not null);

        // The deletion of the topic counts as an erasure too, but has no stream.
        return page.LastErasure == Progress.Erasure || await EraseAsync([], page.LastErasure, cancellation);
    }

    private async Task<bool> EraseAsync(IEnumerable<ErasedStream> streams, long through, CancellationToken cancellation)
    {
        var isOwner = await erasures.ApplyAsync(Progress.Owner, streams, through, cancellation);
        Progress = isOwner ? Progress with { Erasure = through } : Progress;
        return isOwner;
    }

    private enum Reach
    {
        Reached,

        /// <summary>Events before the erasure have yet to come.</summary>
        Later,
        Fenced,
    }
}
