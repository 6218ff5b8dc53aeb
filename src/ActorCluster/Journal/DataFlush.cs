using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ActorCluster.Journal;

/// <summary>
/// Linux's <c>fdatasync</c>: puts a file's contents and length on the disk. SQLite, as it is built for .NET, calls <c>fsync</c>, which
/// takes a further write for the file's modification time.
/// </summary>
internal static class DataFlush
{
    private const int Interrupted = 4;

    /// <exception cref="IOException">The disk has failed.</exception>
    public static void Run(SafeFileHandle file)
    {
        while (FlushData(file) != 0)
        {
            if (Marshal.GetLastPInvokeError() != Interrupted)
            {
                throw new IOException($"the journal cannot be flushed to the disk: {Marshal.GetLastPInvokeErrorMessage()}");
            }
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

    [DllImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static extern int FlushData(SafeFileHandle file);
}
