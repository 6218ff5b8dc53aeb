using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ActorCluster;

/// <summary>
/// Flushes a file to disk and checks the result. On Unix, <see cref="FileStream.Flush(bool)"/> in .NET 10 ignores a failed fsync.
/// </summary>
internal static class DiskFlush
{
    private const int Interrupted = 4;
    private const int InvalidArgument = 22;

    private static int NotSupported => OperatingSystem.IsLinux() ? 95 : 45;

    /// <exception cref="IOException">The disk has failed or is full. Not thrown if the file system does not support flushing.</exception>
    public static void FlushToDisk(this FileStream file)
    {
        // The checked call comes first, because the system reports a failed write only once.
        file.Flush();
        var error = OperatingSystem.IsWindows() ? 0 : FlushAndGetError(file.SafeFileHandle);
        if (error is not (0 or InvalidArgument) && error != NotSupported)
        {
            throw new IOException($"{file.Name} cannot be flushed to the disk: {Marshal.GetPInvokeErrorMessage(error)}", error);
        }

        // On macOS, fsync does not empty the drive's cache, but this call does.
        file.Flush(flushToDisk: !OperatingSystem.IsLinux());
    }

    private static int FlushAndGetError(SafeFileHandle file)
    {
        while (Flush(file) != 0)
        {
            if (Marshal.GetLastPInvokeError() is not Interrupted and var error)
            {
                return error;
            }
        }

        return 0;
    }

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static extern int Flush(SafeFileHandle file);
}
