using System.Runtime.InteropServices;
using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Kv;

namespace ActorCluster.Keys;

/// <summary>The hash of all kept versions up to a revision, as etcd's HashKV reports it.</summary>
internal static class KeyHash
{
    public static uint Of(KeyReader keys, Revision through, CancellationToken cancellation)
    {
        var hash = 0u;
        foreach (var version in keys.Versions(keys.Resolve(through)))
        {
            cancellation.ThrowIfCancellationRequested();
            hash = Append(hash, version);
        }

        return hash;
    }

    private static uint Append(uint hash, Core.Kv.KeyValue pair)
    {
        ReadOnlySpan<long> numbers = [pair.Key.Length, pair.CreateRevision.Value, pair.ModRevision.Value, pair.Version, pair.Lease];
        return Crc32C.Append(Crc32C.Append(Crc32C.Append(hash, MemoryMarshal.AsBytes(numbers)), pair.Key.Span), pair.Value.Span);
    }
}
