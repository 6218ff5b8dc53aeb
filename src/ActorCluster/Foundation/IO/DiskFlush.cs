using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ActorCluster.IO;

/// <summary>
/// Flushes to disk and checks the result. On Unix, <see cref="FileStream.Flush(bool)"/> ignores the error of a file system that has
/// turned read-only, as one may after a disk's failure.
/// </summary>
internal static class DiskFlush
{
    private const int ReadOnly = 0;
    private const int Interrupted = 4;
    private const int BadDescriptor = 9;
    private const int InvalidArgument = 22;

    /// <summary>The errors of file systems that cannot flush a folder at all, such as the shared folders of virtual machines.</summary>
    public static IReadOnlyList<int> UnsupportedForFolder => [InvalidArgument, BadDescriptor, NotSupported];

    private static int NotSupported => OperatingSystem.IsLinux() ? 95 : 45;

    /// <exception cref="IOException">The disk has failed or is full. Not thrown if the file system does not support flushing.</exception>
    public static void FlushToDisk(this FileStream file)
    {
        // The checked call comes first, because the system reports a failed write only once.
        file.Flush();
        var error = OperatingSystem.IsWindows() ? 0 : ErrorOf(Fsync, file.SafeFileHandle);
        if (error is not (0 or InvalidArgument) && error != NotSupported)
        {
            throw new IOException($"{file.Name} cannot be flushed to the disk: {Marshal.GetPInvokeErrorMessage(error)}", error);
        }

        // On macOS, fsync does not empty the drive's cache, but this call does.
        file.Flush(flushToDisk: !OperatingSystem.IsLinux());
    }

    /// <summary>
    /// Linux's <c>fdatasync</c>: puts a file's contents and length on the disk. SQLite, as it is built for .NET, calls <c>fsync</c>, which
    /// takes a further write for the file's modification time.
    /// </summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    public static void FlushJournal(SafeFileHandle file)
    {
        if (ErrorOf(Fdatasync, file) is not 0 and var error)
        {
            throw new IOException($"the journal cannot be flushed to the disk: {Marshal.GetPInvokeErrorMessage(error)}");
        }
    }

    /// <summary>A new name is on the disk only once its folder is; on Windows the file system's own log sees to that.</summary>
    /// <exception cref="IOException">The folder cannot be opened, or the disk has failed.</exception>
    public static void FlushFolder(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        var descriptor = Open(path, ReadOnly);
        if (descriptor < 0)
        {
            throw new IOException($"the folder {path} cannot be opened: {Marshal.GetLastPInvokeErrorMessage()}");
        }

        using var folder = new SafeFileHandle(descriptor, ownsHandle: true);
        if (ErrorOf(Fsync, folder) is not 0 and var error && !UnsupportedForFolder.Contains(error))
        {
            throw new IOException($"the folder {path} cannot be flushed: {Marshal.GetPInvokeErrorMessage(error)}");
        }
    }

    /// <summary>
    /// Makes the next flush write the whole file. After a failed flush, also one of an earlier process, the cache shows bytes that the
    /// disk lacks, and Linux does not try them again. A power cut would end the log at that hole.
    /// </summary>
    public static void Rewrite(SafeFileHandle file)
    {
        var buffer = new byte[64 << 10];
        for (var at = 0L; RandomAccess.Read(file, buffer, at) is > 0 and var count; at += count)
        {
            RandomAccess.Write(file, buffer.AsSpan(0, count), at);
        }
    }

    private static int ErrorOf(Func<SafeFileHandle, int> flush, SafeFileHandle file)
    {
        while (flush(file) != 0)
        {
            if (Marshal.GetLastPInvokeError() is not Interrupted and var error)
            {
                return error;
            }
        }

        return 0;
    }

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static extern int Fsync(SafeFileHandle file);

    [DllImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static extern int Fdatasync(SafeFileHandle file);

    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    private static extern int Open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);
}
