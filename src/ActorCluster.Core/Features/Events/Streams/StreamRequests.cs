using System.Security.Cryptography;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Streams;

/// <summary>
/// The index of the request IDs in a stream's events. A client looks an ID up with its read of the stream, and appends at the version that
/// it has read. So the version protects the IDs from races, as it protects the state.
/// <para>
/// Earlier releases had no such index. The second number in a stream's row of <see cref="EventTables.Versions"/> says through which version
/// the index lacks its events. Without that number, it lacks all.
/// </para>
/// </summary>
internal static class StreamRequests
{
    public const int HashBytes = 16;

    private const string Header = "actorcluster-request";

    public static byte[] HashOf(string topic, string key, string request) =>
        SHA256.HashData(new StoreKey().Text(topic).Text(key).Text(request))[..HashBytes];

    /// <returns>Null for an event without a request ID.</returns>
    public static byte[]? HashOf(string topic, string key, IReadOnlyDictionary<string, string> headers) =>
        headers.TryGetValue(Header, out var request) ? HashOf(topic, key, request) : null;

    public static IEnumerable<byte[]> HashesOf(string topic, IEnumerable<VersionedEvent> events) =>
        events.Select(each => HashOf(topic, each.Event.Key, each.Event.Headers)).OfType<byte[]>();

    public static IEnumerable<byte[]> HashesIn(IStoreReader rows, string topic, string key) =>
        rows.RowsWithPrefix(EventTables.Requests, KeyOf(topic, key)).Select(row => row.Key[^HashBytes..]);

    public static bool Contains(IStoreReader rows, string topic, string key, string request) =>
        rows.Get(EventTables.Requests, KeyOf(topic, key).Raw(HashOf(topic, key, request))) is not null;

    public static void Add(IStore rows, string topic, string key, ReadOnlySpan<byte> hash) =>
        rows.Put(EventTables.Requests, KeyOf(topic, key).Raw(hash), []);

    /// <summary>The last version whose event the index lacks; 0 if it has all.</summary>
    public static long MissingThrough(IStoreReader rows, string topic, string key) =>
        MissingThrough(rows.Get(EventTables.Versions, KeyOf(topic, key)));

    /// <inheritdoc cref="MissingThrough(IStoreReader, string, string)"/>
    public static long MissingThrough(byte[]? versionRow)
    {
        if (versionRow is null)
        {
            return 0;
        }

        var reader = new CompactReader(versionRow);
        var version = reader.Number();
        return reader.IsAtEnd ? version : reader.Number();
    }

    public static StoreKey KeyOf(string topic, string key) => new StoreKey().Text(topic).Text(key);
}
