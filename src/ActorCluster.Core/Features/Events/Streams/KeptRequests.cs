using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Streams;

/// <summary>
/// The hashes of requests that no event remembers: those of commits, and those of forgotten streams. Each counts for a week. Later
/// additions remove the rows that have expired, faster than they add their own.
/// </summary>
internal sealed class KeptRequests(RuleContext context) : IStatePart<KeptRequests>
{
    public const long KeptMs = 7 * 86_400_000L;

    /// <summary>Hash → the time until which it counts.</summary>
    private static readonly Table Hashes = new(236);

    /// <summary>That time, and the hash.</summary>
    private static readonly Table Expiries = new(237);

    private readonly TimerQueue _expiries = new(context.Store, Expiries);

    public static KeptRequests Open(RuleContext context) => new(context);

    public static bool Contains(IStoreReader rows, ReadOnlySpan<byte> hash, long nowUnixMs) => rows.Count(Hashes, hash) > nowUnixMs;

    public void Add(ReadOnlySpan<byte> hash)
    {
        if (context.Store.Count(Hashes, hash) is > 0 and var earlier)
        {
            _expiries.Remove(earlier, hash);
        }

        context.Store.SetCount(Hashes, hash, context.NowUnixMs + KeptMs);
        _expiries.Add(context.NowUnixMs + KeptMs, hash);
    }

    public void RemoveExpired(int limit)
    {
        foreach (var expired in _expiries.Due(context.NowUnixMs, limit))
        {
            _expiries.Remove(expired.DueUnixMs, expired.Id);
            context.Store.Delete(Hashes, expired.Id);
        }
    }
}
