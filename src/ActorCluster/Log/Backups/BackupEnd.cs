using System.Security.Cryptography;

namespace ActorCluster.Backups;

/// <summary>Computes the last bytes of a <see cref="BackupFile"/> from its blocks and side records.</summary>
internal sealed class BackupEnd : IDisposable
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private long _stateBytes;

    /// <summary>The length of the file so far.</summary>
    public long Bytes { get; private set; }

    /// <summary>Counts the next block, and returns it.</summary>
    public ReadOnlyMemory<byte> Add(ReadOnlyMemory<byte> block)
    {
        _hash.AppendData(block.Span);
        _stateBytes += SideRecord.IsOne(block) ? 0 : block.Length;
        Bytes += block.Length;
        return block;
    }

    public (byte[] Padding, byte[] Checksum) Complete()
    {
        var padding = BackupFile.EndAfter(_stateBytes, Bytes);
        _hash.AppendData(padding);
        Bytes += padding.Length + SHA256.HashSizeInBytes;
        return (padding, _hash.GetCurrentHash());
    }

    public void Dispose() => _hash.Dispose();
}
