namespace ActorCluster.Client;

/// <summary>A read of keys, for example <c>KeyQuery.Prefix("jobs/") with { Limit = 10, Descending = true }</c>.</summary>
public sealed record KeyQuery
{
    private static readonly Bytes Zero = new byte[] { 0 };

    private KeyQuery(Bytes from, Bytes end) => (From, End) = (from, end);

    /// <summary>The first key of the range.</summary>
    public Bytes From { get; }

    /// <summary>The first key after the range. As in etcd, it is empty for a single key, and one zero byte for no end.</summary>
    public Bytes End { get; }

    /// <summary>Reads the keys as they were at this revision; 0: as they are now.</summary>
    public long Revision { get; init; }

    /// <summary>The most keys to return; 0: all.</summary>
    public int Limit { get; init; }

    /// <summary>Leaves the values empty.</summary>
    public bool KeysOnly { get; init; }

    /// <summary>Begins with the last key.</summary>
    public bool Descending { get; init; }

    /// <summary>One key.</summary>
    public static KeyQuery Key(Bytes key) => new(key, default);

    /// <summary>The keys that begin with a prefix; all keys if it is empty.</summary>
    public static KeyQuery Prefix(Bytes prefix)
    {
        // "ab" ends before "ac".
        var counting = prefix.Span.TrimEnd((byte)0xFF);
        return counting.IsEmpty ? StartingAt(prefix) : new(prefix, (byte[])[.. counting[..^1], (byte)(counting[^1] + 1)]);
    }

    /// <summary>This key and all later ones, in the order of their bytes.</summary>
    public static KeyQuery StartingAt(Bytes from) => new(from.Span.IsEmpty ? Zero : from, Zero);

    /// <summary>The keys from one key up to, but not including, another one.</summary>
    /// <exception cref="ArgumentException">The end is empty or one zero byte. No key comes before these.</exception>
    public static KeyQuery Range(Bytes from, Bytes end) => end.Span is [] or [0]
        ? throw new ArgumentException("a range needs an end; use KeyQuery.StartingAt to read without one", nameof(end))
        : new(from.Span.IsEmpty ? Zero : from, end);
}

/// <summary>The result of a <see cref="KeyQuery"/>.</summary>
/// <param name="Keys">The keys, up to the query's limit.</param>
/// <param name="Count">How many keys the range has, whatever the limit.</param>
/// <param name="Revision">The revision at which they were read. A watch from the next one misses no change.</param>
public sealed record KeyPage(IReadOnlyList<KeyValue> Keys, long Count, long Revision)
{
    /// <summary>Whether the limit has left keys out.</summary>
    public bool HasMore => Count > Keys.Count;
}
