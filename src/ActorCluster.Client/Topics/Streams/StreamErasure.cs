using System.Text;

namespace ActorCluster.Client;

/// <summary>The erasure of a stream. The cluster keeps no erased key, so a reader finds its copies by the key's hash.</summary>
/// <param name="Topic">The stream's topic.</param>
/// <param name="KeyHash">The <see cref="HashOf"/> its key.</param>
/// <param name="LastOffset">The topic's last offset at the erasure. Later events of the key begin a new stream.</param>
public sealed record StreamErasure(string Topic, string KeyHash, long LastOffset)
{
    private const ulong FnvOffset = 14695981039346656037;
    private const ulong FnvPrime = 1099511628211;

    /// <summary>The 64-bit FNV-1a hash of the key's UTF-8 and the byte 0xff, as 16 hexadecimal digits.</summary>
    public static string HashOf(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        var hash = FnvOffset;
        foreach (var octet in Encoding.UTF8.GetBytes(key))
        {
            hash = (hash ^ octet) * FnvPrime;
        }

        hash = (hash ^ byte.MaxValue) * FnvPrime;
        return $"{hash:x16}";
    }
}
