using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Snapshots.Rows;

/// <summary>Makes a store equal to that of a <see cref="RowSource"/>. It asks only for the ranges whose hashes differ.</summary>
internal sealed class RowReceiver(IStore store, Action forecastMessageIds)
{
    private readonly RecordWriter _received = new();
    private readonly Queue<(long Offset, RowRange Range)> _differing = [];
    private RowPosition _nextRow = RowPosition.First;
    private long _nextPage;

    /// <summary>The offset in the window of the next byte that is needed.</summary>
    public long Offset => (_differing.TryPeek(out var next) ? next.Offset : _nextPage) + _received.Length;

    public bool IsComplete => _nextRow.IsEnd && _differing.Count == 0;

    /// <summary>The size of all ranges that were found to differ so far.</summary>
    public long DifferingBytes { get; private set; }

    private int ExpectedBytes => _differing.TryPeek(out var next) ? next.Range.Length : RowPage.LengthOf(_received.Written.Span);

    /// <summary>Takes some of the bytes at <see cref="Offset"/>, and advances it.</summary>
    /// <exception cref="IOException">One of the two stores has failed.</exception>
    public void Take(ReadOnlySpan<byte> bytes)
    {
        _received.Raw(bytes[..Math.Min(bytes.Length, ExpectedBytes - _received.Length)]);
        if (_received.Length < ExpectedBytes)
        {
            return;
        }

        if (!_differing.TryDequeue(out var next))
        {
            Compare(RowPage.Decode(_received.Written, _nextRow));
        }
        else if (next.Range.Matches(_received.Written.Span))
        {
            next.Range.Replace(store, _received.Written);
        }
        else
        {
            throw new IOException("rows did not arrive whole");
        }

        _received.Clear();
    }

    private void Compare(List<RowRange> ranges)
    {
        if (_nextRow.BeginsMessageIds)
        {
            forecastMessageIds();
        }

        var buffer = new RecordWriter();
        var offset = Offset;
        foreach (var range in ranges)
        {
            if (!range.Matches(range.ContentIn(store, buffer)))
            {
                _differing.Enqueue((offset, range));
                DifferingBytes += range.Length;
            }

            offset += range.Length;
        }

        _nextRow = ranges[^1].Next;
        _nextPage += RowPage.Stride;
    }
}
