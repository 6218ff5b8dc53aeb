using System.Collections.Immutable;

namespace ActorCluster.Core.Shared;

/// <summary>
/// A counter: each replica has a total of its own, which it alone changes, and the value is their sum. Of two totals of one replica the
/// later one counts. For example, a has added 3 and b has taken 1: the value is 2 wherever both are known, however often they were heard.
/// </summary>
internal sealed class CounterState : SharedState
{
    /// <summary>The largest value, and the largest change: whole numbers up to here are exact in JSON, too.</summary>
    public const long MaxValue = (1L << 53) - 1;

    /// <summary>A counter that nobody has changed.</summary>
    public static readonly CounterState Zero = new(ImmutableSortedDictionary<ReplicaId, Total>.Empty);

    internal const byte Kind = 1;

    private const long MaxTotal = 1L << 62;

    private readonly ImmutableSortedDictionary<ReplicaId, Total> _totals;

    private CounterState(ImmutableSortedDictionary<ReplicaId, Total> totals) => _totals = totals;

    /// <summary>The sum. Beyond <see cref="MaxValue"/> only if several nodes have changed it at a time.</summary>
    public long Value => (long)Int128.Clamp(Sum, long.MinValue, long.MaxValue);

    private Int128 Sum => _totals.Values.Aggregate(Int128.Zero, (sum, total) => sum + total.Value);

    /// <summary>The counter after a change.</summary>
    /// <param name="by">Who changes it.</param>
    /// <param name="amount">From -<see cref="MaxValue"/> to <see cref="MaxValue"/>.</param>
    /// <returns>Null if the value would be too large or too small. One that already is can be brought back step by step.</returns>
    public CounterState? Add(Writer by, long amount)
    {
        var before = _totals.GetValueOrDefault(by.Replica);
        var total = (Int128)before.Value + amount;
        var (was, becomes) = (Int128.Abs(Sum), Int128.Abs(Sum + amount));
        return (becomes <= MaxValue || becomes < was) && Int128.Abs(total) <= MaxTotal
            ? new CounterState(_totals.SetItem(by.Replica, new Total(before.Last.Next(by.Start), (long)total)))
            : null;
    }

    /// <inheritdoc />
    public override SharedState Merge(SharedState other)
    {
        var merged = _totals.ToBuilder();
        foreach (var (replica, total) in Same<CounterState>(other)._totals)
        {
            if (!merged.TryGetValue(replica, out var known) || total.Last.CompareTo(known.Last) > 0)
            {
                merged[replica] = total;
            }
        }

        return new CounterState(merged.ToImmutable());
    }

    internal static CounterState Read(ref CompactReader reader)
    {
        var totals = ImmutableSortedDictionary.CreateBuilder<ReplicaId, Total>();
        for (var left = reader.Count(); left > 0; left--)
        {
            var replica = new ReplicaId((ulong)reader.Number());
            totals[replica] = new Total(new ChangeId(reader.Number(), reader.Number()), reader.Number());
        }

        return new CounterState(totals.ToImmutable());
    }

    private protected override void Write(ref CompactWriter writer)
    {
        writer.Octet(Kind);
        writer.Number(_totals.Count);
        foreach (var (replica, total) in _totals)
        {
            writer.Number((long)replica.Value);
            writer.Number(total.Last.Start);
            writer.Number(total.Last.Number);
            writer.Number(total.Value);
        }
    }

    /// <param name="Last">The replica's last change.</param>
    /// <param name="Value">What it has added, less what it has taken, until then.</param>
    private readonly record struct Total(ChangeId Last, long Value);
}
