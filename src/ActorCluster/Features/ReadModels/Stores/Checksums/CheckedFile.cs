using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using SQLitePCL;

namespace ActorCluster.ReadModels;

/// <summary>An open SQLite file whose pages are checked as they are read. A wrong checksum is reported as corruption.</summary>
internal unsafe struct CheckedFile
{
    private const int LogHeaderSize = 32;
    private const int FrameHeaderSize = 24;
    private const int FrameChecksumSize = 8;
    private const int CheckpointStartControl = 39;
    private const int CheckpointDoneControl = 37;
    private const int PartialReadsCapability = 0x8000;

    [ThreadStatic]
    private static Checkpoint _checkpoint;

    private Methods _methods;
    private Methods* _inner;
    private bool _hasChecksums;

    /// <summary>Where this connection's open transaction begins in the log. The checksums of its frames are not final.</summary>
    private long _uncommittedFrom;

    private enum Checkpoint
    {
        None,
        Running,
        CopyingDamagedPage,
    }

    /// <summary>Replaces the methods of a file object that the default file system has opened.</summary>
    public static void Wrap(void* file, bool isLog)
    {
        var self = Of(file);
        var inner = *(Methods**)file;
        *self = new() { _inner = inner, _methods = *inner, _uncommittedFrom = long.MaxValue };

        // Version 2 has no memory mapping, which would bypass the checks.
        self->_methods.Version = Math.Min(inner->Version, 2);
        self->_methods.Read = isLog ? &ReadLog : &ReadDatabase;
        self->_methods.Write = isLog ? &WriteLog : &WriteDatabase;
        self->_methods.Control = &Control;
        self->_methods.Capabilities = &Capabilities;
        *(Methods**)file = &self->_methods;
    }

    private static CheckedFile* Of(void* file) => (CheckedFile*)((byte*)file + ChecksumVfs.StateOffset);

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int ReadDatabase(void* file, byte* buffer, int length, long offset)
    {
        var self = Of(file);
        var page = new Span<byte>(buffer, length);
        var result = self->_inner->Read(file, buffer, length, offset);
        if (result is not (raw.SQLITE_OK or raw.SQLITE_IOERR_SHORT_READ) || !self->HasChecksum(page, offset))
        {
            return result;
        }

        if (result == raw.SQLITE_IOERR_SHORT_READ)
        {
            // SQLite may read a new page beyond the end, but no page ends halfway.
            return page.ContainsAnyExcept((byte)0) ? Mismatch(offset) : result;
        }

        if (!PageChecksums.IsIntact(page, offset))
        {
            if (MismatchScope.Current?.Accepts(offset) != true)
            {
                return Mismatch(offset);
            }

            PageChecksums.Write(page, offset);
            result = self->_inner->Write(file, buffer, length, offset);
        }

        // SQLite would carry the old checksum into the log with the changed page.
        page[^PageChecksums.Size..].Clear();
        return result;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int WriteDatabase(void* file, byte* buffer, int length, long offset)
    {
        var self = Of(file);
        var page = new Span<byte>(buffer, length);
        if (!self->HasChecksum(page, offset))
        {
            return self->_inner->Write(file, buffer, length, offset);
        }

        PageChecksums.Write(page, offset);
        if (_checkpoint == Checkpoint.CopyingDamagedPage)
        {
            page[^1] ^= 1;
        }

        var result = self->_inner->Write(file, buffer, length, offset);
        page[^PageChecksums.Size..].Clear();
        return result;
    }

    /// <summary>SQLite itself checks the log's frames only when it recovers from a crash.</summary>
    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int ReadLog(void* file, byte* buffer, int length, long offset)
    {
        var self = Of(file);
        var result = self->_inner->Read(file, buffer, length, offset);
        if (result != raw.SQLITE_OK || !PageChecksums.IsPageSize(length))
        {
            return result;
        }

        var frame = offset - FrameHeaderSize;
        var header = stackalloc byte[FrameHeaderSize];
        var previous = stackalloc byte[FrameChecksumSize];
        var previousEnd = frame == LogHeaderSize ? frame : frame - length;
        if ((result = self->_inner->Read(file, header, FrameHeaderSize, frame)) != raw.SQLITE_OK
            || (result = self->_inner->Read(file, previous, FrameChecksumSize, previousEnd - FrameChecksumSize)) != raw.SQLITE_OK)
        {
            return result;
        }

        var isIntact = frame >= self->_uncommittedFrom
            || PageChecksums.IsIntactFrame(new(previous, FrameChecksumSize), new(header, FrameHeaderSize), new(buffer, length));
        if (_checkpoint == Checkpoint.None)
        {
            return isIntact ? raw.SQLITE_OK : Mismatch(offset: null);
        }

        // SQLite ignores a failed checkpoint, and would leave it half done. So the page is copied, with a wrong checksum.
        _checkpoint = isIntact ? Checkpoint.Running : Checkpoint.CopyingDamagedPage;
        return raw.SQLITE_OK;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int WriteLog(void* file, byte* buffer, int length, long offset)
    {
        var self = Of(file);
        if (length == FrameHeaderSize)
        {
            // Only the last frame of a transaction has the database's size as its second number.
            var isCommit = Unsafe.ReadUnaligned<uint>(buffer + sizeof(uint)) != 0;
            self->_uncommittedFrom = isCommit ? long.MaxValue : Math.Min(self->_uncommittedFrom, offset);
        }

        return self->_inner->Write(file, buffer, length, offset);
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Control(void* file, int operation, void* argument)
    {
        if (operation is CheckpointStartControl or CheckpointDoneControl)
        {
            _checkpoint = operation == CheckpointStartControl ? Checkpoint.Running : Checkpoint.None;
        }

        return Of(file)->_inner->Control(file, operation, argument);
    }

    /// <summary>Makes SQLite read long values in whole pages.</summary>
    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Capabilities(void* file) => Of(file)->_inner->Capabilities(file) & ~PartialReadsCapability;

    /// <param name="offset">Null for a page of the log.</param>
    private static int Mismatch(long? offset)
    {
        if (MismatchScope.Current is not { } scope)
        {
            return raw.SQLITE_CORRUPT;
        }

        if (offset is null)
        {
            scope.IsLogDamaged = true;
        }
        else
        {
            scope.Pages.Add(offset.Value);
        }

        return raw.SQLITE_OK;
    }

    /// <summary>Learns it from the database's header, which SQLite reads first.</summary>
    private bool HasChecksum(ReadOnlySpan<byte> bytes, long offset)
    {
        if (offset == 0)
        {
            _hasChecksums = PageChecksums.AreReserved(bytes);
        }

        return _hasChecksums && PageChecksums.IsPageSize(bytes.Length);
    }

    /// <summary>Version 2 of <c>sqlite3_io_methods</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Methods
    {
        public int Version;
        public nint Close;
        public delegate* unmanaged[Cdecl]<void*, byte*, int, long, int> Read;
        public delegate* unmanaged[Cdecl]<void*, byte*, int, long, int> Write;
        public InlineArray6<nint> SizeSyncAndLockMethods;
        public delegate* unmanaged[Cdecl]<void*, int, void*, int> Control;
        public nint SectorSize;
        public delegate* unmanaged[Cdecl]<void*, int> Capabilities;
        public InlineArray4<nint> SharedMemoryMethods;
    }
}
