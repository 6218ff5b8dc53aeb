using ActorCluster.EntityFrameworkCore.Tables;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>
/// The order of the messages in one save. IDs order only whole saves: SQL Server inserts several rows by one MERGE, and numbers them in
/// any order. So each row stores its position, and the rows of a save take that save's places in the order of their positions:
/// <code>
/// ID              1    2    3    4          sent: a0 b0 a1 a2
/// save, position  a2   b0   a0   a1
/// </code>
/// The nonce holds a random number for the save in its high bits, and the position in its low bits. It is scrambled, because a marker's
/// checksum is the XOR of nonces. A row of release 0.6.0 has a random nonce, and so counts as a save of its own.
/// </summary>
internal static class SaveOrder
{
    private const int PositionBits = 36;
    private const ulong PositionMask = (1UL << PositionBits) - 1;

    /// <summary>A higher position comes from a random nonce.</summary>
    private const ulong MaxPosition = 1 << 22;

    // Their product is 1, modulo 2^64.
    private const ulong Multiplier = 0x9E3779B97F4A7C15;
    private const ulong Inverse = 0xF1DE83E19937733D;

    /// <param name="row">A new row.</param>
    /// <param name="previous">The last row of the same save; null for none.</param>
    /// <param name="now">The time of a new save.</param>
    public static void Place(OutboxRow row, OutboxRow? previous, DateTimeOffset now)
    {
        var code = previous is null ? (ulong)Random.Shared.NextInt64(1L << (64 - PositionBits)) << PositionBits : CodeOf(previous) + 1;
        row.Nonce = unchecked((long)Scramble(code, Multiplier));
        row.CreatedAtUnixMs = previous?.CreatedAtUnixMs ?? now.ToUnixTimeMilliseconds();
    }

    /// <summary>The creation times of the saves that may have an earlier message beyond this page.</summary>
    /// <param name="page">The rows with the lowest IDs.</param>
    /// <param name="sent">Rows that are known to be sent.</param>
    public static List<long> TimesOfGaps(IReadOnlyList<OutboxRow> page, IReadOnlyList<OutboxRow> sent)
    {
        var known = page.Concat(sent).Select(CodeOf).ToHashSet();
        var afterGaps = page.Where(row => (CodeOf(row) & PositionMask) is > 0 and <= MaxPosition && !known.Contains(CodeOf(row) - 1));
        return [.. afterGaps.Select(row => row.CreatedAtUnixMs).Distinct()];
    }

    /// <summary>As many rows as the page has, in the order in which they are sent.</summary>
    /// <param name="page">The rows with the lowest IDs, ordered by ID.</param>
    /// <param name="later">The other rows of the saves that have gaps.</param>
    public static List<OutboxRow> Arrange(IReadOnlyList<OutboxRow> page, IReadOnlyList<OutboxRow> later)
    {
        var saves = page.Concat(later).GroupBy(SaveOf).ToDictionary(save => save.Key, save => new Queue<OutboxRow>(save.OrderBy(CodeOf)));
        return [.. page.Select(place => saves[SaveOf(place)].Dequeue())];
    }

    private static (long CreatedAtUnixMs, ulong Number) SaveOf(OutboxRow row) => (row.CreatedAtUnixMs, CodeOf(row) >> PositionBits);

    private static ulong CodeOf(OutboxRow row) => Scramble(unchecked((ulong)row.Nonce), Inverse);

    /// <summary>The middle step undoes itself, so the inverse factor undoes the whole.</summary>
    private static ulong Scramble(ulong value, ulong factor)
    {
        var product = unchecked(value * factor);
        return unchecked((product ^ (product >> 32)) * factor);
    }
}
