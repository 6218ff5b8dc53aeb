using System.IO.Hashing;
using System.Security.Cryptography;

namespace ActorCluster.Snapshots;

/// <summary>
/// Computes the name of an <see cref="EventFile"/>: the beginning of its SHA-256, or a mark and the beginning of its XXH128. SHA-256 took
/// an eighth of the processor time of bulk publishing, so new files of events use XXH128.
/// </summary>
internal sealed class ContentHash(bool isQuick) : IDisposable
{
    private readonly XxHash128? _quick = isQuick ? new() : null;
    private readonly IncrementalHash? _sha256 = isQuick ? null : IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    private static ReadOnlySpan<byte> QuickMark => "xxh128"u8;

    /// <summary>Of the kind that has named a file.</summary>
    public static ContentHash Like(EventFile file) => new(file.Hash.StartsWith(QuickMark));

    public static byte[] OfXxh128(byte[] hash) => [.. QuickMark, .. hash[..(EventFile.HashSize - QuickMark.Length)]];

    public void Append(ReadOnlySpan<byte> bytes)
    {
        _quick?.Append(bytes);
        _sha256?.AppendData(bytes);
    }

    public byte[] Current() => _sha256?.GetCurrentHash()[..EventFile.HashSize] ?? OfXxh128(_quick!.GetCurrentHash());

    public bool Names(EventFile file) => file.Hash.SequenceEqual(Current());

    public void Dispose() => _sha256?.Dispose();
}
