using ActorCluster.Core.Sagas;
using Akka.Event;
using Microsoft.Win32.SafeHandles;

namespace ActorCluster.Snapshots;

/// <summary>
/// Keeps ended sagas in scratch files of the data directory. The files have no name, so nothing is left of them when the process ends; a
/// start fills new ones from the snapshot and the log. A file's space is freed when the garbage collector finds none of its records in use.
/// For one thread at a time.
/// </summary>
/// <param name="folder">Where the files are made.</param>
/// <param name="log">Hears that a page could not be written; it stays in memory then.</param>
internal sealed class SagaArchive(string folder, ILoggingAdapter log) : ISagaArchive
{
    private const int PageBytes = 64 << 10;
    private const long FileBytes = 32 << 20;

    private Page _page = new([]);
    private int _used;
    private SafeFileHandle? _file;
    private long _fileLength;
    private bool _isFailing;

    public IArchivedSaga Add(ReadOnlySpan<byte> record)
    {
        if (_used + record.Length > _page.Bytes!.Length)
        {
            WritePage();
            (_page, _used) = (new Page(new byte[Math.Max(PageBytes, record.Length)]), 0);
        }

        record.CopyTo(_page.Bytes.AsSpan(_used));
        _used += record.Length;
        return new Record(_page, _used - record.Length, record.Length, Crc32C.Of(record));
    }

    private void WritePage()
    {
        if (_used == 0)
        {
            return;
        }

        try
        {
            if (_file is null || _fileLength >= FileBytes)
            {
                var path = Path.Combine(folder, $"sagas-{Guid.NewGuid():N}.tmp");
                (_file, _fileLength) = (File.OpenHandle(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.Delete), 0);
                File.Delete(path);
            }

            RandomAccess.Write(_file, _page.Bytes.AsSpan(0, _used), _fileLength);
            (_page.File, _page.Offset, _page.Bytes, _isFailing) = (_file, _fileLength, null, false);
            _fileLength += _used;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or ArgumentOutOfRangeException)
        {
            // The last one is how .NET reports a limit on the size of files.
            if (!_isFailing)
            {
                log.Warning("Sagas that end while {0} cannot be written stay in memory until a restart: {1}", folder, cause.Message);
            }

            _isFailing = true;
        }
    }

    private sealed class Page(byte[] bytes)
    {
        /// <summary>Null once the page is in its file.</summary>
        public byte[]? Bytes { get; set; } = bytes;

        public SafeFileHandle? File { get; set; }

        public long Offset { get; set; }
    }

    private sealed class Record(Page page, int start, int length, uint checksum) : IArchivedSaga
    {
        public ReadOnlyMemory<byte> Read()
        {
            if (page.Bytes is { } held)
            {
                return held.AsMemory(start, length);
            }

            var bytes = new byte[length];
            return RandomAccess.Read(page.File!, bytes, page.Offset + start) == length && Crc32C.Of(bytes) == checksum
                ? bytes
                : throw new IOException("the disk has damaged the copy of an ended saga; a restart of the node makes a new one");
        }
    }
}
