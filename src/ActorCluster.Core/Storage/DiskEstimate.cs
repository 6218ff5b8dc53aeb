using ActorCluster.Core.Records;

namespace ActorCluster.Core.Storage;

/// <summary>Returns the size of some bytes after the store's compression.</summary>
internal delegate int CompressedLength(ReadOnlySpan<byte> bytes);

/// <summary>Estimates the disk space of rows. Like the store it cuts them into blocks, but it compresses only a sample of those.</summary>
internal sealed class DiskEstimate(CompressedLength compress)
{
    private const int BlockBytes = 4 << 10;
    private const int SampledEvery = 16;

    /// <summary>A row's sequence number, and its share of the filters and indexes.</summary>
    private const int RowOverheadBytes = 8;

    private readonly RecordWriter _block = new();
    private long _blocks;
    private long _sampleBytes;

    public long Bytes { get; private set; }

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Bytes += RowOverheadBytes;
        _block.Raw(key);
        _block.Raw(value);
        if (_block.Length < BlockBytes)
        {
            return;
        }

        if (_blocks++ % SampledEvery == 0)
        {
            _sampleBytes = compress(_block.Written.Span);
        }

        Bytes += _sampleBytes;
        _block.Clear();
    }
}
