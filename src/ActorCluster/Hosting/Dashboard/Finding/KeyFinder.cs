using System.Buffers.Text;
using System.Text;
using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Storage;

namespace ActorCluster.Hosting.Dashboard.Finding;

/// <summary>Finds an ID in the names of keys. The key that equals the ID comes first, wherever it is.</summary>
internal static class KeyFinder
{
    private const int MaxScannedBytes = 1 << 20;
    private const int MaxFound = 50;

    private static readonly KeyRange All = KeyRange.Prefix(default);

    public static async Task<FindStep> KeysAsync(FindRequest request)
    {
        var from = request.DecodeCursor();
        var step = await request.Source.ReadKeysAsync(keys => Scan(keys, request, from), request.Cancellation);
        return step with { IsRestricted = !request.MayRead(All) };
    }

    private static FindStep Scan(FrozenKeys keys, FindRequest request, byte[] from)
    {
        List<object> hits = [];
        var exact = KeyRange.Single(Encoding.UTF8.GetBytes(request.Pattern.Text));
        if (request.Cursor is null && request.MayRead(exact) && keys.Reader.Find(exact.Key, keys.Revision) is { } found)
        {
            hits.Add(HitOf(keys, found));
        }

        var scanned = 0;
        var bytes = 0L;
        var last = ReadOnlyMemory<byte>.Empty;
        foreach (var version in RangesFrom(request, from).SelectMany(range => keys.Rows.ScanLive(range)))
        {
            if (hits.Count >= MaxFound || bytes >= MaxScannedBytes)
            {
                return new(hits, scanned, Base64Url.EncodeToString(StoreKey.Between(last.Span, version.Key.Span)));
            }

            if (!exact.Contains(version.Key.Span) && request.Pattern.IsIn(version.Key.Span))
            {
                hits.Add(HitOf(keys, version));
            }

            scanned++;
            bytes += version.Key.Length;
            last = version.Key;
        }

        return new(hits, scanned, Cursor: null);
    }

    private static IEnumerable<KeyRange> RangesFrom(FindRequest request, byte[] from)
    {
        var readable = request.MayRead(All) ? [All] : request.Grants!.Readable;
        return readable.Where(range => range.IsBeforeEnd(from)).Select(range => range.Contains(from) ? range with { Key = from } : range);
    }

    private static object HitOf(FrozenKeys keys, KeyVersion version) => new
    {
        key = Convert.ToBase64String(version.Key.Span),
        value = PageKeys.TextOf(keys.Reader.Load(version).Value.Span, PageKeys.ListedBytes),
    };
}
