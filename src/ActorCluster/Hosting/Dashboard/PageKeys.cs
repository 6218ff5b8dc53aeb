using System.Buffers.Text;
using System.Text;
using System.Text.Unicode;
using ActorCluster.Access;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Storage;
using ActorCluster.Http;
using ActorCluster.Keys;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Hosting.Dashboard;

/// <summary>
/// <c>GET /ui/api/keys?prefix=&amp;from=</c> lists a page of keys with the beginnings of their values; <c>?key=</c> gives one key whole.
/// A prefix is text. The other two are base64url, because keys are any bytes.
/// </summary>
internal sealed class PageKeys(IReplica replica, KeyLeases leases)
{
    public const int ListedBytes = 160;

    /// <summary>The keys that a request asks for. It gets those of them that its user may read.</summary>
    public static KeyRange RangeOf(HttpContext context)
    {
        if (BytesOf(context, "key") is { Length: > 0 } key)
        {
            return KeyRange.Single(key);
        }

        var range = KeyRange.Prefix(Encoding.UTF8.GetBytes(context.Request.Query["prefix"].ToString()));
        var from = BytesOf(context, "from");
        return range.Contains(from) ? range with { Key = from } : range;
    }

    public async Task ReadAsync(HttpContext context)
    {
        var range = RangeOf(context);
        List<KeyValue> found = [];
        foreach (var part in ReadableIn(range, context.Features.Get<Caller>()?.Grants).TakeWhile(_ => found.Count <= PageApi.RowsPerPage))
        {
            var read = new ReadRange(part) { Limit = PageApi.RowsPerPage + 1 - found.Count, SkipsCount = true };
            found.AddRange(((RangeQueryResult)(await replica.ReadAsync(context, new RangeQuery(read))).Result!).Range.KeyValues);
        }

        var shown = range.IsSingle ? int.MaxValue : ListedBytes;
        await HttpReplies.WriteAsync(context, new
        {
            keys = found.Take(PageApi.RowsPerPage).Select(each => new
            {
                id = Base64Url.EncodeToString(each.Key.Span),
                key = TextOf(each.Key.Span, shown),
                value = TextOf(each.Value.Span, shown),
                bytes = each.Value.Length,
                created = each.CreateRevision.Value,
                revision = each.ModRevision.Value,
                version = each.Version,
                lease = each.Lease == 0 ? null : new { id = $"{each.Lease:x16}", seconds = SecondsLeft(each.Lease) },
            }),
            next = found.Count > PageApi.RowsPerPage ? Between(found[^2].Key.Span, found[^1].Key.Span) : null,
        });
    }

    /// <summary>UTF-8 as it is. In other bytes, each that is not printable ASCII becomes <c>\xNN</c>.</summary>
    internal static string TextOf(ReadOnlySpan<byte> bytes, int maxBytes)
    {
        var (length, isText) = (Math.Min(bytes.Length, maxBytes), Utf8.IsValid(bytes));
        while (isText && length < bytes.Length && !Utf8.IsValid(bytes[..length]))
        {
            length--;
        }

        var text = isText
            ? Encoding.UTF8.GetString(bytes[..length])
            : string.Concat(bytes[..length].ToArray().Select(each => each is >= 0x20 and < 0x7f ? $"{(char)each}" : $"\\x{each:x2}"));
        return length < bytes.Length ? text + "…" : text;
    }

    private static IEnumerable<KeyRange> ReadableIn(KeyRange range, Grants? grants)
    {
        if (grants is null || grants.Allow(KeyAccess.Read, range))
        {
            return [range];
        }

        return from held in grants.Readable
               where range.Contains(held.Key.Span) || held.Contains(range.Key.Span)
               let endsFirst = !held.IsOpenEnded && (range.IsOpenEnded || held.End.Span.SequenceCompareTo(range.End.Span) < 0)
               select new KeyRange(range.Contains(held.Key.Span) ? held.Key : range.Key, endsFirst ? held.End : range.End);
    }

    private static string Between(ReadOnlySpan<byte> last, ReadOnlySpan<byte> next) =>
        Base64Url.EncodeToString(StoreKey.Between(last, next));

    private static byte[] BytesOf(HttpContext context, string name)
    {
        try
        {
            return Base64Url.DecodeFromChars(context.Request.Query[name].ToString());
        }
        catch (FormatException)
        {
            throw new BadRequestException($"the query parameter {name} is not base64url");
        }
    }

    private long SecondsLeft(long lease) => Math.Max(0, (long)leases.Remaining(lease).TotalSeconds);
}
