using System.Security.Cryptography;
using System.Text;

namespace ActorCluster.ReadModels;

/// <summary>Fingerprints that databases keep: they must stay the same in every release.</summary>
internal static class Digest
{
    public static string Of(string text) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    /// <summary>Fit for the name of a file or a table.</summary>
    public static string Short(string text) => Of(text)[..16].ToLowerInvariant();

    /// <summary>Always positive.</summary>
    public static long Stamp(long number, ReadOnlySpan<byte> data) =>
        (unchecked((number * 0x1E3779B97F4A7C15) + Crc32C.Of(data)) & long.MaxValue) | (1L << 62);
}
