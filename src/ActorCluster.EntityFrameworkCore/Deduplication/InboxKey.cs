using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Deduplication;

/// <summary>
/// An event of one consumer in the inbox. The database's collation may ignore case, so names are compared here. If a name that differs
/// only in case has taken the event's primary key, the row gets a hash of the exact name in place of the publish time:
/// <code>
/// Consumer        Offset  PublishedAtUnixMs
/// orders/billing  7       1767225600000
/// orders/Billing  7       -4811…
/// </code>
/// </summary>
internal sealed record InboxKey(string Consumer, long Offset, long PublishedAtUnixMs)
{
    private long Alternative => HashOf($"{Consumer}/{PublishedAtUnixMs}");

    /// <summary>With a row of this time, releases up to 0.12 say that the plain row is only a copy from another group.</summary>
    private long CopyMark => HashOf($"{Consumer}/{PublishedAtUnixMs}/copy");

    public async Task<InboxRecord> ReadAsync(DbContext db, CancellationToken cancellation)
    {
        var (consumer, offset) = (Consumer, Offset);
        var rows = await db.Rows<InboxRow>().Where(row => row.Consumer == consumer && row.Offset == offset)
            .Select(row => new { row.Consumer, row.PublishedAtUnixMs }).ToListAsync(cancellation).ConfigureAwait(false);

        // A column of fixed length pads the name.
        var name = TextColumn.Of<InboxRow>(db, nameof(InboxRow.Consumer)).AsRead(consumer);
        var own = rows.Where(row => row.Consumer.TrimEnd() == name).Select(row => row.PublishedAtUnixMs).ToList();
        var isHandled = own.Count > 0 && (own.Contains(Alternative) || (own.Contains(PublishedAtUnixMs) && !own.Contains(CopyMark)));
        return new(isHandled, IsKeyTaken: rows.Exists(row => row.PublishedAtUnixMs == PublishedAtUnixMs));
    }

    public InboxRow RowFor(InboxRecord found) => RowAt(found.IsKeyTaken ? Alternative : PublishedAtUnixMs);

    /// <summary>Negative, so it is no event's offset or publish time.</summary>
    public static long HashOf(string text) =>
        BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text))) | long.MinValue;

    private InboxRow RowAt(long time) => new() { Consumer = Consumer, Offset = Offset, PublishedAtUnixMs = time };
}

/// <summary>What the inbox has for an <see cref="InboxKey"/>.</summary>
/// <param name="IsHandled">Whether exactly this consumer has handled the event.</param>
/// <param name="IsKeyTaken">Whether any row has the event's plain primary key.</param>
internal readonly record struct InboxRecord(bool IsHandled, bool IsKeyTaken);
