using System.Text;

namespace ActorCluster.Core;

/// <summary>
/// Derives IDs from names with 64-bit FNV-1a, so that they are the same on every machine and in every version. An ID is never 0, which
/// etcd's clients treat as "none".
/// </summary>
internal static class StableId
{
    private const ulong Offset = 14695981039346656037;
    private const ulong Prime = 1099511628211;

    /// <summary>Returns the ID for these names in this order.</summary>
    public static ulong Of(IEnumerable<string> names)
    {
        var hash = Offset;

        // Hash a separator after each name, so that "ab","c" differs from "a","bc".
        foreach (var name in names)
        {
            hash = (Append(hash, Encoding.UTF8.GetBytes(name)) ^ 0xff) * Prime;
        }

        return hash == 0 ? 1 : hash;
    }

    /// <summary>Returns the ID for these bytes.</summary>
    public static ulong Of(ReadOnlySpan<byte> bytes) => Append(Offset, bytes) is var hash && hash == 0 ? 1 : hash;

    private static ulong Append(ulong hash, ReadOnlySpan<byte> bytes)
    {
        foreach (var octet in bytes)
        {
            hash = (hash ^ octet) * Prime;
        }

        return hash;
    }
}
