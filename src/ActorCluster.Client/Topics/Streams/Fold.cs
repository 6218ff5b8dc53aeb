namespace ActorCluster.Client.Topics.Streams;

/// <summary>An aggregate while its stream is folded into it.</summary>
/// <param name="state">The state of a snapshot; null before the first event.</param>
/// <param name="twin">A second such object, if the caller needs one.</param>
internal sealed class Fold<T>(T? state, T? twin)
    where T : class
{
    private bool _hasTwin = twin is not null;

    public T? State { get; private set; } = state;

    /// <summary>The same state, folded separately. A decision gets it, so that its changes cannot reach the result.</summary>
    public T? Twin { get; private set; } = twin;

    public long Version { get; set; }

    /// <summary>The latest time of the events so far, including those of the snapshot.</summary>
    public DateTimeOffset LatestAt { get; set; }

    public RecentRequests Requests { get; init; } = new();

    /// <summary>How many events were folded, without those of the snapshot.</summary>
    public long Count { get; private set; }

    public StreamEvent? Last { get; private set; }

    /// <summary>Null if the stream was read in several pages.</summary>
    public StreamResponse? OnlyPage { get; set; }

    public static Fold<T> Empty(bool hasTwin) => new(null, null) { _hasTwin = hasTwin };

    public void Apply(StreamEvent stored)
    {
        State = AggregateType<T>.Instance.Apply(State, stored);
        Twin = _hasTwin ? AggregateType<T>.Instance.Apply(Twin, stored) : null;
        Requests.Note(stored);
        LatestAt = stored.At > LatestAt ? stored.At : LatestAt;
        Version = stored.Version;
        Last = stored;
        Count++;
    }
}
