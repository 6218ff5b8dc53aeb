using ActorCluster.Archive.Objects;
using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Restoring;

/// <summary>Entries to any of which a history can be restored.</summary>
internal sealed record RestorableRange(long FirstIndex, long FromUnixMs, long LastIndex, long ToUnixMs);

/// <summary>One listing of a history, from which a command chooses a base and replays the log.</summary>
/// <param name="Store">The history.</param>
/// <param name="Bases">The bases that the log reaches, oldest first.</param>
/// <param name="Log">The log's objects.</param>
/// <param name="End">The last of them.</param>
internal sealed record HistoryReader(HistoryStore Store, List<BaseName> Bases, List<StoredObject> Log, LogObject End)
{
    /// <summary>A base that is ahead of the log: its writer has not uploaded the entries before it yet, or they were deleted.</summary>
    public BaseName? Ahead { get; private init; }

    /// <summary>Whether a base and the log after it lead to the end, also once that is sealed.</summary>
    public bool IsRestorable => Bases is [.., var newest] && newest.Index >= End.MissingThrough;

    private string Space => Store.History.Space;

    public static async Task<HistoryReader> OpenAsync(HistoryStore store, CancellationToken cancellation)
    {
        var bases = await store.ListBasesAsync(cancellation);
        var log = await store.ListAsync(store.Log, cancellation);
        var end = LogObject.Before(store.History);
        for (var i = log.Count - 1; i >= 0 && end.First == 0; i--)
        {
            // A damaged last object must not prevent a restore to an earlier point. A replay that reaches it fails.
            if (await store.Store.FindIntactAsync(log[i].Name, cancellation) is { } bytes)
            {
                end = LogObject.Decode(log[i].Name, bytes) with { Entries = [] };
            }
        }

        if (log.Count > 0 && end.First == 0)
        {
            end = await store.ReadAsync(HistoryStore.IndexOf(log[^1]), cancellation);
        }

        return new(store, bases.FindAll(each => each.Index <= end.Last), log, end)
        {
            Ahead = end.Kind == LogObjectKind.Seal ? null : bases.FindLast(each => each.Index > end.Last),
        };
    }

    /// <summary>Walks back from gap to gap. It does not read the objects between them.</summary>
    public async Task<List<RestorableRange>> RangesAsync(CancellationToken cancellation)
    {
        List<RestorableRange> ranges = [];
        for (var end = End; ;)
        {
            if (Bases.Find(each => each.Index >= end.MissingThrough && each.Index <= end.Last) is { } first)
            {
                ranges.Insert(0, new(first.Index, first.ClockUnixMs, end.Last, end.ClockUnixMs));
            }

            var gap = Log.FindLastIndex(each => HistoryStore.IndexOf(each) <= end.MissingThrough);
            if (gap <= 0)
            {
                return ranges;
            }

            end = await Store.ReadAsync(HistoryStore.IndexOf(Log[gap - 1]), cancellation);
        }
    }

    /// <summary>
    /// A time means the state before the first command that arrived later. If the log's clock was set back, the search begins at the last
    /// reset to that time or before it.
    /// </summary>
    /// <exception cref="UnreachablePointException">The point is outside the ranges.</exception>
    public async Task<ReplayedState> RestoreAsync(RestorePoint point, ReplayTools tools, CancellationToken cancellation)
    {
        var resetIndex = await FindResetAsync(point, cancellation);
        var usable = Ahead is null ? Bases : [.. Bases, Ahead];
        var chosen = usable.FindLast(each => !IsAfterPoint(each.Index, each.ClockUnixMs))
            ?? throw new UnreachablePointException(Space, point, usable is [var first, ..]
                ? $"its oldest base is of entry {first.Index}, at {RestorePoint.TimeText(first.ClockUnixMs)}"
                : $"{Store.Bases} has no base: it is missing, or not written yet");
        var state = await ReplayedState.LoadAsync(Store, chosen, tools, cancellation);
        string? obstacle;
        try
        {
            obstacle = await ReplayAsync(state, point, IsAfterPoint, cancellation);
        }
        catch (IOException cause) when (cause is ObjectStoreException { Fault: ObjectStoreFault.Altered } or StateMismatchException
            && state.IsBetweenEntries)
        {
            obstacle = cause.Message.TrimEnd('.');
        }

        WarnOfLoss(state, tools);
        if (obstacle is null)
        {
            WarnIfBeyondEnd(state, point, tools);
            return state;
        }

        var reached = $"{obstacle}. The replay ends with entry {state.Index}, at {RestorePoint.TimeText(state.State.NowUnixMs)}";
        if (!point.AllowsEarlier)
        {
            state.Dispose();
            throw new UnreachablePointException(Space, point, reached);
        }

        tools.Warn($"space '{Space}' is older than asked for: {reached}");
        return state;

        bool IsAfterPoint(long index, long unixMs) => index > point.Index || (unixMs > point.UnixMs && index > resetIndex);
    }

    /// <summary>The last time at which the state after an entry was current; null if it still is.</summary>
    public async Task<long?> CurrentUntilAsync(ReplayedState state, CancellationToken cancellation)
    {
        await foreach (var each in Store.ChainAsync(Log, state.Index + 1, cancellation))
        {
            var next = each.Entries.Where(entry => entry.Index.Value > state.Index).Select(EntryScan.TimeOf).FirstOrDefault(at => at > 0);
            if (next > 0 || (each.Kind == LogObjectKind.Gap && each.Last > state.Index))
            {
                return Math.Max(state.State.NowUnixMs, next - 1);
            }
        }

        return null;
    }

    /// <summary>This is no error, because the archive of an idle space ends with its last write too.</summary>
    private void WarnIfBeyondEnd(ReplayedState replayed, RestorePoint point, ReplayTools tools)
    {
        if (replayed.Index >= End.Last && point.UnixMs > replayed.State.NowUnixMs)
        {
            tools.Warn($"the archive of space '{Space}' ends at {RestorePoint.TimeText(replayed.State.NowUnixMs)}, before {point}: "
                + "unless the space was idle, its later writes are missing");
        }
    }

    private void WarnOfLoss(ReplayedState replayed, ReplayTools tools)
    {
        if (replayed.HasPassedDamage)
        {
            tools.Warn($"space '{Space}' could not read some events before entry {replayed.Index}, so the replay is not checked: "
                + "the consumers of their topics, and what those have committed since, may differ from the cluster's");
        }

        foreach (var lost in replayed.State.EventArchive.Losses.List())
        {
            tools.Warn($"space '{Space}' lacks offsets {lost.First} to {lost.Last} of topic '{lost.Topic}': an earlier time may have them");
        }
    }

    /// <returns>Why the point is not reached; null if it is.</returns>
    private async Task<string?> ReplayAsync(
        ReplayedState state, RestorePoint point, Func<long, long, bool> isAfterPoint, CancellationToken cancellation)
    {
        await using var chain = Store.ChainAsync(Log, state.Index + 1, cancellation).GetAsyncEnumerator(cancellation);
        while (state.Index != point.Index && await chain.MoveNextAsync())
        {
            var current = chain.Current;
            if (current.First > state.Index + 1)
            {
                return $"the object of {Store.Log} with entry {state.Index + 1} is missing";
            }

            if (current.Kind == LogObjectKind.Gap && current.Last > state.Index)
            {
                return $"the archive has a gap from entry {current.First} to {current.Last}";
            }

            foreach (var entry in current.Entries.Where(entry => entry.Index.Value > state.Index))
            {
                if (isAfterPoint(entry.Index.Value, EntryScan.TimeOf(entry)))
                {
                    return null;
                }

                state.Apply(entry, current);
            }
        }

        var isShort = point.Index is { } index ? state.Index < index : state.Index < Ahead?.Index;
        return isShort ? "the archive's log ends before that" : null;
    }

    private async Task<long> FindResetAsync(RestorePoint point, CancellationToken cancellation)
    {
        var index = 0L;
        foreach (var each in point.UnixMs is null ? [] : await Store.ListAsync(Store.Resets, cancellation))
        {
            var numbers = HistoryStore.NumbersIn(each.Name);
            index = numbers[1] <= point.UnixMs ? numbers[0] : index;
        }

        return index;
    }
}
