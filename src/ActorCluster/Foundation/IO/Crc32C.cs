using System.IO.Hashing;

namespace ActorCluster.IO;

/// <summary>Names the checksum of all our files: CRC-32C (Castagnoli), as defined in RFC 3720.</summary>
internal static class Crc32C
{
    /// <summary>The checksum of some bytes.</summary>
    public static uint Of(ReadOnlySpan<byte> bytes) => Crc32.HashToUInt32(Crc32ParameterSet.Crc32C, bytes);

    /// <summary>Begins the checksum of bytes that come in parts.</summary>
    public static Crc32 Begin() => new(Crc32ParameterSet.Crc32C);
}
