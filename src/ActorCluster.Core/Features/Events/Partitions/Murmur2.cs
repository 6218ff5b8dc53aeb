using System.Buffers.Binary;

namespace ActorCluster.Core.Events.Partitions;

/// <summary>The 32-bit MurmurHash2 with Kafka's seed. Stored partitions depend on it, so it must never change.</summary>
internal static class Murmur2
{
    private const uint Seed = 0x9747b28c;
    private const uint Factor = 0x5bd1e995;

    /// <returns>The hash without its sign bit.</returns>
    public static int Of(ReadOnlySpan<byte> key)
    {
        var hash = Seed ^ (uint)key.Length;
        for (; key.Length >= sizeof(uint); key = key[sizeof(uint)..])
        {
            var word = BinaryPrimitives.ReadUInt32LittleEndian(key) * Factor;
            hash = (hash * Factor) ^ ((word ^ (word >> 24)) * Factor);
        }

        for (var i = 0; i < key.Length; i++)
        {
            hash ^= (uint)key[i] << (8 * i);
        }

        hash = key.IsEmpty ? hash : hash * Factor;
        hash = (hash ^ (hash >> 13)) * Factor;
        return (int)((hash ^ (hash >> 15)) & int.MaxValue);
    }
}
