using System.Collections.Immutable;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>Why a stream's row was not written.</summary>
/// <param name="Stream">The stream and its error.</param>
/// <param name="UndecidedThrough">Null if the failure counts. See <see cref="ProjectionProgress.UndecidedThrough"/>.</param>
internal sealed record RowFailure(ParkedStream Stream, long? UndecidedThrough)
{
    private const int MaxErrorLength = 400;

    public static RowFailure OfLoad(string key, Exception cause) =>
        new(new(key, Shorten($"cannot be loaded: {(cause.InnerException ?? cause).Message}")), UndecidedThrough: null);

    /// <param name="key">The stream.</param>
    /// <param name="cause">The refusal.</param>
    /// <param name="loadedThrough">The offset up to which any row of the table may have events.</param>
    public static RowFailure OfStore(string key, Exception cause, long loadedThrough) =>
        new(new(key, Shorten($"cannot be stored: {cause.GetBaseException().Message}")), loadedThrough);

    private static string Shorten(string error) => string.Concat(error.EnumerateRunes().Take(MaxErrorLength));
}

/// <summary>
/// The parked streams of a table, and the rules for them.
/// <para>
/// Say that stream a gives up an address at offset 8, and b takes it at offset 9. A batch that ends at offset 7 loads b with the address,
/// which a's row still has, so a unique index refuses b. That failure is undecided through offset 9. The batch that gets there writes b
/// again, together with a.
/// </para>
/// </summary>
internal sealed record ParkedSet(ImmutableSortedDictionary<string, RowFailure> ByKey)
{
    public const int Limit = 1000;

    public long? UndecidedThrough => ByKey.IsEmpty ? null : ByKey.Values.Max(each => each.UndecidedThrough);

    public static ParkedSet Of(IEnumerable<ParkedStream> streams, long? undecidedThrough) =>
        new(streams.ToImmutableSortedDictionary(each => each.Key, each => new RowFailure(each, undecidedThrough), StringComparer.Ordinal));

    /// <summary>The streams whose second attempt belongs into a batch that ends at this offset.</summary>
    public IEnumerable<string> DueAt(long position) =>
        ByKey.Values.Where(each => each.UndecidedThrough <= position).Select(each => each.Stream.Key);

    /// <param name="attempted">The streams of a write.</param>
    /// <param name="failures">Those of them that have failed.</param>
    /// <param name="position">The table's position after the write; <see cref="long.MaxValue"/> if no events are to come.</param>
    public ParkedSet After(IEnumerable<string> attempted, IReadOnlyCollection<RowFailure> failures, long position)
    {
        if (ByKey.IsEmpty && failures.Count == 0)
        {
            return this;
        }

        var next = ByKey.RemoveRange(attempted);
        foreach (var failure in failures)
        {
            // The first failure sets the offset. A topic that keeps growing would otherwise put the decision off for ever.
            var through = ByKey.TryGetValue(failure.Stream.Key, out var earlier) ? earlier.UndecidedThrough : failure.UndecidedThrough;
            next = next.SetItem(failure.Stream.Key, failure with { UndecidedThrough = through > position ? through : null });
        }

        return new(next);
    }

    /// <exception cref="InvalidOperationException">The set has grown beyond the limit.</exception>
    public void RequireLimit(ParkedSet before)
    {
        if (ByKey.Count > Math.Max(Limit, before.ByKey.Count))
        {
            var example = Except(before)[0];
            throw new InvalidOperationException(
                $"more than {Limit} streams would be parked, so the table waits for a fix. Stream '{example.Key}' {example.Error}");
        }
    }

    /// <summary>The streams that the other set lacks, or has with another error.</summary>
    public List<ParkedStream> Except(ParkedSet other) =>
        [.. ByKey.Values.Select(each => each.Stream).Where(each => other.ByKey.GetValueOrDefault(each.Key)?.Stream != each)];

    /// <summary>The streams whose failure counts.</summary>
    public ParkedSet Decided() =>
        new(ByKey.RemoveRange(ByKey.Where(each => each.Value.UndecidedThrough is not null).Select(each => each.Key)));
}
