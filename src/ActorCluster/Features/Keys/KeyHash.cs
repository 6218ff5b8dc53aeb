using System.IO.Hashing;
using System.Runtime.InteropServices;
using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Kv;

namespace ActorCluster.Keys;

/// <summary>The hash of all kept versions up to a revision, as etcd's HashKV reports it.</summary>
internal static class KeyHash
{
    public static uint Of(KeyReader keys, Revision through, CancellationToken cancellation)
    {
        var hash = Crc32C.Begin();
        foreach (var version in keys.Versions(keys.Resolve(through)))
        {
            cancellation.ThrowIfCancellationRequested();
            Append(hash, version);
        }

        return hash.GetCurrentHashAsUInt32();
    }

    private static void Append(Crc32 hash, Core.Kv.KeyValue pair)
    {
        ReadOnlySpan<long> numbers = [pair.Key.Length, pair.CreateRevision.Value, pair.ModRevision.Value, pair.Version, pair.Lease];
        hash.Append(MemoryMarshal.AsBytes(numbers));
        hash.Append(pair.Key.Span);
        hash.Append(pair.Value.Span);
    }
}
