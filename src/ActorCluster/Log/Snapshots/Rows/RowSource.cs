using ActorCluster.Core.Raft;
using ActorCluster.Core.Records;
using ActorCluster.Store;
using Akka.Event;

namespace ActorCluster.Snapshots.Rows;

/// <summary>Serves a checkpoint as the window of <see cref="RowPage"/>. After a failure, the window has only zeros.</summary>
internal sealed class RowSource(ISnapshotFolder folder, IReadOnlyList<EventFile> tables, ILoggingAdapter log) : IDisposable
{
    private readonly List<RowPosition> _pageStarts = [RowPosition.First];
    private readonly RecordWriter _buffer = new();
    private RocksStore? _store;
    private Page? _page;
    private bool _hasFailed;

    /// <summary>Fills the part of a piece that lies in the window.</summary>
    /// <param name="offset">The piece's distance from the window's beginning; negative before it.</param>
    /// <param name="piece">Is zeroed within the window.</param>
    public void Read(long offset, Span<byte> piece)
    {
        if (_hasFailed || offset >= SnapshotInfo.RowOffsets)
        {
            Dispose();
            return;
        }

        try
        {
            // The store is opened with the transfer's first piece, because newer snapshots may soon replace its files.
            _store ??= folder.OpenLentStore(tables);
            if (offset + piece.Length > 0 && FindPage(_store, (int)(offset / RowPage.Stride)) is { } page)
            {
                Fill(_store, page, offset % RowPage.Stride, piece);
            }
        }
        catch (Exception cause) when (SnapshotDisk.IsFailure(cause) || cause is ObjectDisposedException)
        {
            log.Warning("A member is sent the whole store, because a snapshot's rows cannot be read: {0}", cause.Message);
            _hasFailed = true;
            Dispose();
        }
    }

    public void Dispose()
    {
        _store?.Dispose();
        _store = null;
    }

    /// <summary>Copies the overlap of a piece and some content, which begins at a distance from the piece's beginning.</summary>
    private static void Copy(ReadOnlySpan<byte> content, long distance, Span<byte> piece)
    {
        var from = Math.Max(0, distance);
        var to = Math.Min(piece.Length, distance + content.Length);
        if (from < to)
        {
            content[(int)(from - distance)..(int)(to - distance)].CopyTo(piece[(int)from..]);
        }
    }

    private void Fill(RocksStore store, Page page, long offset, Span<byte> piece)
    {
        Copy(page.Outline.Span, -offset, piece);
        var distance = page.Outline.Length - offset;
        foreach (var range in page.Ranges)
        {
            if (range.Length > 0 && distance < piece.Length && distance + range.Length > 0)
            {
                Copy(range.ContentIn(store, _buffer), distance, piece);
            }

            distance += range.Length;
        }
    }

    /// <summary>Returns null after the last page. Only the pages before it tell where a page begins.</summary>
    private Page? FindPage(RocksStore store, int number)
    {
        while (_page?.Number != number)
        {
            var known = Math.Min(number, _pageStarts.Count - 1);
            if (_pageStarts[known].IsEnd)
            {
                return null;
            }

            var ranges = RowPage.Cut(store, _pageStarts[known], _buffer);
            _page = new(known, ranges, RowPage.Encode(ranges));
            if (known == _pageStarts.Count - 1)
            {
                _pageStarts.Add(ranges[^1].Next);
            }
        }

        return _page;
    }

    private sealed record Page(int Number, List<RowRange> Ranges, ReadOnlyMemory<byte> Outline);
}
