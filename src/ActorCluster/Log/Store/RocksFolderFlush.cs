using System.Runtime.InteropServices;

namespace ActorCluster.Storage;

/// <summary>
/// Lets RocksDB run on a file system that cannot flush a folder. RocksDB has no option for that, and its C API cannot replace the file
/// system. So after the first such failure, its calls of <c>fsync</c> go through a function that ignores "not supported" for a folder,
/// as <see cref="DiskFlush.FlushFolder"/> does. Every flush is still made. Any other error, and any error of a file, still fails it.
/// </summary>
internal static unsafe class RocksFolderFlush
{
    private static readonly Lock Gate = new();
    private static readonly nint Replacement = (nint)(delegate* unmanaged<int, int>)&FlushIfSupported;
    private static nint s_fsync;

    /// <summary>RocksDB says "While fsync: a directory: Invalid argument".</summary>
    public static bool HasFailed(IOException cause) => cause.Message.Contains(": a directory:", StringComparison.Ordinal);

    /// <summary>Call it after a failure only: the loader fills in the address of <c>fsync</c> at the first call.</summary>
    /// <returns>False if this platform does not allow it.</returns>
    public static bool TryTolerate()
    {
        lock (Gate)
        {
            var entry = ImportTable.EntryOf(Rocks.Handle, "fsync");
            if (entry is not null && *entry != Replacement)
            {
                s_fsync = *entry;
                Volatile.Write(ref *entry, Replacement);
            }

            return entry is not null;
        }
    }

    [UnmanagedCallersOnly]
    private static int FlushIfSupported(int descriptor)
    {
        var result = ((delegate* unmanaged<int, int>)s_fsync)(descriptor);
        var error = Marshal.GetLastSystemError();
        var isDone = result == 0 || (DiskFlush.IsUnsupportedForFolder(error) && Directory.Exists($"/proc/self/fd/{descriptor}"));
        Marshal.SetLastSystemError(error);
        return isDone ? 0 : result;
    }
}
