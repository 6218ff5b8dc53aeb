using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using SQLitePCL;

namespace ActorCluster.ReadModels.Stores.Checksums;

/// <summary>An open SQLite file whose pages are checked as they are read. A wrong checksum is reported as corruption.</summary>
internal unsafe struct CheckedFile
{
    private const int FrameHeaderSize = 24;
    private const int CheckpointStartControl = 39;
    private const int CheckpointDoneControl = 37;
    private const int PartialReadsCapability = 0x8000;
    private const int FullSync = 3;

    private Methods _methods;
    private Methods* _inner;

    /// <summary>This file, or the database whose write-ahead log it is. The two flags are kept there.</summary>
    private CheckedFile* _database;
    private bool _hasChecksums;

    /// <summary>SQLite ignores a failed checkpoint, and would leave it half done. So a checkpoint copies pages as they are.</summary>
    private bool _isInCheckpoint;

    /// <summary>Replaces the methods of a file object that the default file system has opened.</summary>
    public static void Wrap(void* file, void* database)
    {
        var self = Of(file);
        var inner = *(Methods**)file;
        *self = new() { _inner = inner, _methods = *inner, _database = Of(database) };

        // Version 2 has no memory mapping, which would bypass the checks.
        self->_methods.Version = Math.Min(inner->Version, 2);
        self->_methods.Read = &Read;
        self->_methods.Write = &Write;
        self->_methods.Control = &Control;
        self->_methods.Capabilities = &Capabilities;
        *(Methods**)file = &self->_methods;
    }

    private static CheckedFile* Of(void* file) => (CheckedFile*)((byte*)file + ChecksumVfs.StateOffset);

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Read(void* file, byte* buffer, int length, long offset)
    {
        var inner = Of(file)->_inner;
        var page = new Span<byte>(buffer, length);
        var result = inner->Read(file, buffer, length, offset);

        // SQLite may read a new page beyond the end, but no page ends halfway.
        if (result != raw.SQLITE_OK && !(result == raw.SQLITE_IOERR_SHORT_READ && page.ContainsAnyExcept((byte)0)))
        {
            return result;
        }

        if (!TryGetNumber(file, page, offset, out var found))
        {
            return raw.SQLITE_IOERR_READ;
        }

        if (found is not { } number || PageChecksums.IsIntact(page, number))
        {
            return result;
        }

        if (MismatchScope.Current is not { } scope)
        {
            return raw.SQLITE_CORRUPT;
        }

        if (!scope.Accepts(number))
        {
            scope.Record(page, number);
            return raw.SQLITE_OK;
        }

        // The first page vouches for the others, so they must be on disk before it.
        result = number == PageChecksums.FirstPage ? inner->Sync(file, FullSync) : raw.SQLITE_OK;
        PageChecksums.Write(page, number);
        return result == raw.SQLITE_OK ? inner->Write(file, buffer, length, offset) : result;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Write(void* file, byte* buffer, int length, long offset)
    {
        var page = new Span<byte>(buffer, length);
        if (!TryGetNumber(file, page, offset, out var found))
        {
            return raw.SQLITE_IOERR_WRITE;
        }

        if (found is { } number)
        {
            PageChecksums.Write(page, number);
        }

        return Of(file)->_inner->Write(file, buffer, length, offset);
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Control(void* file, int operation, void* argument)
    {
        if (operation is CheckpointStartControl or CheckpointDoneControl)
        {
            Of(file)->_isInCheckpoint = operation == CheckpointStartControl;
        }

        return Of(file)->_inner->Control(file, operation, argument);
    }

    /// <summary>Makes SQLite read long values in whole pages.</summary>
    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Capabilities(void* file) => Of(file)->_inner->Capabilities(file) & ~PartialReadsCapability;

    /// <summary>Finds which page of the database the bytes are. The number is null if they pass without a checksum.</summary>
    /// <returns>False if the file cannot be read.</returns>
    private static bool TryGetNumber(void* file, ReadOnlySpan<byte> bytes, long offset, out uint? number)
    {
        var self = Of(file);
        var database = self->_database;
        number = null;
        if (!PageChecksums.IsPageSize(bytes.Length) || database->_isInCheckpoint)
        {
            return true;
        }

        // In the log, the header before a page begins with its number.
        var header = stackalloc byte[sizeof(uint)];
        if (self != database && self->_inner->Read(file, header, sizeof(uint), offset - FrameHeaderSize) != raw.SQLITE_OK)
        {
            return false;
        }

        var found = self == database ? (uint)(offset / bytes.Length) + 1 : BinaryPrimitives.ReadUInt32BigEndian(new(header, sizeof(uint)));
        if (found == PageChecksums.FirstPage)
        {
            database->_hasChecksums |= PageChecksums.AreReserved(bytes);
        }

        number = database->_hasChecksums ? found : null;
        return true;
    }

    /// <summary>Version 2 of <c>sqlite3_io_methods</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Methods
    {
        public int Version;
        public nint Close;
        public delegate* unmanaged[Cdecl]<void*, byte*, int, long, int> Read;
        public delegate* unmanaged[Cdecl]<void*, byte*, int, long, int> Write;
        public nint Truncate;
        public delegate* unmanaged[Cdecl]<void*, int, int> Sync;
        public InlineArray4<nint> SizeAndLockMethods;
        public delegate* unmanaged[Cdecl]<void*, int, void*, int> Control;
        public nint SectorSize;
        public delegate* unmanaged[Cdecl]<void*, int> Capabilities;
        public InlineArray4<nint> SharedMemoryMethods;
    }
}
