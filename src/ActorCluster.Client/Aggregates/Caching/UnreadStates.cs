using System.Collections.Concurrent;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;

namespace ActorCluster.Client.Aggregates.Caching;

/// <summary>
/// Says when a decision may skip its read. It then runs on the cached state, and only events count: their commit carries a condition that
/// names the state's log and last event. After a conflict or any other outcome, the decision reads and runs again.
/// <code>
/// current cache    decide → commit
/// outdated cache   decide → commit fails → read → decide → commit      the class's next 16 decisions read first
/// refusal          decide → read → decide                              the same
/// </code>
/// So instances that share their streams keep reading first, and waste almost no commits. Thread-safe.
/// </summary>
internal sealed class UnreadStates
{
    /// <summary>How often in a row a stream is updated without a read. Only a read waits for the claim of a slower instance.</summary>
    public const int Run = 16;

    private readonly ConcurrentDictionary<(string? Space, Type Aggregate), Trust> _trust = [];

    /// <summary>A checker sets it to 0, so that many decisions meet an outdated state.</summary>
    public int ReadsAfterMiss { get; set; } = Run;

    public static UnreadStates Of(ClusterCalls calls) => calls.State.Get<UnreadStates>();

    /// <summary>The condition that confirms a state of <see cref="Find"/>.</summary>
    public static StreamCondition ConditionOf(string topic, string key, FoldedStream state) =>
        new() { Topic = topic, Key = key, Version = state.Version, LogId = state.LogId, LastOffset = state.Offset };

    /// <returns>Null if the decision must read first. One with a request ID must, unless the stream has no events.</returns>
    public FoldedStream<T>? Find<T>(ClusterCalls calls, string topic, string key, bool expectsNew, bool hasRequestId)
        where T : class
    {
        if (!_trust.TryGetValue((calls.Space, typeof(T)), out var trust))
        {
            return null;
        }

        if (calls.State.Get<AggregateCache>().Find<T>(AggregateKey.Of<T>(calls, topic, key)) is not { } cached)
        {
            return expectsNew ? FoldedStream<T>.Empty with { LogId = trust.LogId } : null;
        }

        if (trust.ReadsDue > 0 || cached is not { IsBehind: false, UnreadUpdates: < Run } || StreamSnapshots<T>.IsDue(cached)
            || (hasRequestId && cached.Version > 0))
        {
            return null;
        }

        AggregateMetrics.Loaded(typeof(T), isHit: true);
        return cached;
    }

    /// <summary>Notes a decision's read, which tells whether the space can confirm cached states. A restore can change that.</summary>
    /// <param name="calls">The client.</param>
    /// <param name="cached">The state that the read has named.</param>
    /// <param name="page">Its response.</param>
    /// <param name="isRepeated">Whether the decision has run before.</param>
    public void NoteRead<T>(ClusterCalls calls, FoldedStream? cached, StreamResponse page, bool isRepeated)
    {
        if (page.ConfirmsCachedStates)
        {
            // A lost update of the counter costs one read or one commit.
            var known = _trust.GetValueOrDefault((calls.Space, typeof(T)));
            var wouldHaveLost = cached is { IsBehind: false } && cached.Version != page.Version;
            var readsDue = isRepeated || wouldHaveLost ? ReadsAfterMiss : Math.Max(0, known.ReadsDue - 1);
            _trust[(calls.Space, typeof(T))] = new(page.LogId, readsDue);
        }
        else
        {
            _trust.TryRemove((calls.Space, typeof(T)), out _);
        }
    }

    /// <summary>A decision has added events, which the cached state lacks until a fold or <see cref="NoteStored"/> brings them.</summary>
    public static void NoteDecided<T>(ClusterCalls calls, string topic, string key, FoldedStream basis, bool isUnread)
    {
        if (basis.MayBeContinued)
        {
            var behind = basis with { IsBehind = true, UnreadUpdates = UpdatesAfter(basis, isUnread) };
            calls.State.Get<AggregateCache>().Put(AggregateKey.Of<T>(calls, topic, key), behind, replaced: basis);
        }
    }

    /// <summary>Caches the state after an append. It lacks the events' times, so no load of an earlier time uses it.</summary>
    public static void NoteStored<T>(ClusterCalls calls, string topic, string key, FoldedStream after, long offset, bool isUnread)
    {
        var stored = after with { Offset = offset, LatestAt = DateTimeOffset.MaxValue, UnreadUpdates = UpdatesAfter(after, isUnread) };
        calls.State.Get<AggregateCache>().Put(AggregateKey.Of<T>(calls, topic, key), stored, replaced: null);
    }

    private static int UpdatesAfter(FoldedStream state, bool isUnread) => isUnread ? state.UnreadUpdates + 1 : 0;

    /// <param name="LogId">The log of the last read.</param>
    /// <param name="ReadsDue">How many decisions read first before a cached state is used again.</param>
    private readonly record struct Trust(ulong LogId, int ReadsDue);
}
