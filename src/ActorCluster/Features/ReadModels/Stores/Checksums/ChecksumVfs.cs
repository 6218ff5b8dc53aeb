using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace ActorCluster.ReadModels.Stores.Checksums;

/// <summary>SQLite's default file system (VFS), with each database and write-ahead log opened as a <see cref="CheckedFile"/>.</summary>
internal static unsafe partial class ChecksumVfs
{
    private const string Library = "e_sqlite3";
    private const int ReserveBytesControl = 38;

    private static Vfs* _inner;

    /// <summary>Null if the application has replaced the bundled SQLite library.</summary>
    public static string? Name { get; } = Register("actorcluster-checksums");

    /// <summary>Where our state follows the default file system's in a file object.</summary>
    public static int StateOffset => (_inner->FileSize + 7) & ~7;

    /// <summary>Makes room for checksums in a database that is still empty, and in the result of a later <c>VACUUM</c>.</summary>
    /// <returns>Whether the database has that room already.</returns>
    public static bool Reserve(SqliteConnection connection)
    {
        if (Name is null)
        {
            return false;
        }

        var size = PageChecksums.Size;
        SqliteException.ThrowExceptionForRC(FileControl(connection.Handle!, null, ReserveBytesControl, &size), connection.Handle);
        return size == PageChecksums.Size;
    }

    private static string? Register(string name)
    {
        // The first connection loads the provider.
        new SqliteConnection().Dispose();
        if (raw.GetNativeLibraryName() != Library)
        {
            return null;
        }

        _inner = FindVfs(null);

        // SQLite uses this memory until the process ends.
        var vfs = (Vfs*)NativeMemory.Alloc((nuint)sizeof(Vfs));
        *vfs = *_inner;
        vfs->Version = 3;
        vfs->FileSize = StateOffset + sizeof(CheckedFile);
        vfs->Name = Marshal.StringToCoTaskMemUTF8(name);
        vfs->Open = &Open;
        SqliteException.ThrowExceptionForRC(RegisterVfs(vfs, isDefault: 0), null);
        return name;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int Open(Vfs* vfs, byte* path, void* file, int flags, int* grantedFlags)
    {
        var result = _inner->Open(_inner, path, file, flags, grantedFlags);
        if (result == raw.SQLITE_OK && (flags & (raw.SQLITE_OPEN_MAIN_DB | raw.SQLITE_OPEN_WAL)) != 0)
        {
            CheckedFile.Wrap(file, database: (flags & raw.SQLITE_OPEN_WAL) != 0 ? DatabaseOf(path) : file);
        }

        return result;
    }

    [LibraryImport(Library, EntryPoint = "sqlite3_vfs_find")]
    [UnmanagedCallConv(CallConvs = [typeof(CallConvCdecl)])]
    private static partial Vfs* FindVfs(byte* name);

    [LibraryImport(Library, EntryPoint = "sqlite3_vfs_register")]
    [UnmanagedCallConv(CallConvs = [typeof(CallConvCdecl)])]
    private static partial int RegisterVfs(Vfs* vfs, int isDefault);

    [LibraryImport(Library, EntryPoint = "sqlite3_file_control")]
    [UnmanagedCallConv(CallConvs = [typeof(CallConvCdecl)])]
    private static partial int FileControl(SafeHandle connection, byte* schema, int operation, void* argument);

    [LibraryImport(Library, EntryPoint = "sqlite3_database_file_object")]
    [UnmanagedCallConv(CallConvs = [typeof(CallConvCdecl)])]
    private static partial void* DatabaseOf(byte* logPath);

    /// <summary>Version 3 of <c>sqlite3_vfs</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Vfs
    {
        public int Version;
        public int FileSize;
        public int MaxPath;
        public nint Next;
        public nint Name;
        public nint Data;
        public delegate* unmanaged[Cdecl]<Vfs*, byte*, void*, int, int*, int> Open;
        public InlineArray15<nint> OtherMethods;
    }
}
