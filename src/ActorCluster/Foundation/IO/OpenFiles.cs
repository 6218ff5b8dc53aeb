using System.IO.Enumeration;
using System.Runtime.InteropServices;

namespace ActorCluster.IO;

/// <summary>
/// How many files and connections this process may have open. .NET terminates a process that runs out of file descriptors.
/// </summary>
internal static class OpenFiles
{
    /// <summary>The node warns if the limit is lower than this.</summary>
    public const long Enough = 2048;

    /// <summary>Descriptors reserved for the program's assemblies, the node's data and connections to the other members.</summary>
    private const long Reserved = 600;

    private const int NoFileOnLinux = 7;
    private const int TooManyOpenFiles = 24;

    /// <summary>The process's limit of open files; null if unknown. .NET has already raised the soft limit to the hard limit.</summary>
    public static long? Limit =>
        OperatingSystem.IsLinux() && GetLimit(NoFileOnLinux, out var limit) == 0 && limit.Soft < int.MaxValue ? (long)limit.Soft : null;

    /// <summary>Clients' connections give way if the process uses more descriptors than this. The rest is for sudden needs.</summary>
    public static long ForAll => Limit is { } limit ? limit - Math.Max(160, limit / 32) : int.MaxValue;

    /// <summary>The maximum number of client connections, at all listeners together.</summary>
    public static long ForClients => Share(70);

    /// <summary>The descriptors for the replicas of spaces. Clients' connections give way to those in use.</summary>
    public static long ForSpaces => Share(50);

    /// <summary>The maximum number of concurrent HTTP calls by sagas.</summary>
    public static long ForCalls => Share(20);

    /// <summary>The maximum number of connections to services that stay open after their call.</summary>
    public static long ForReuse => Share(5);

    /// <summary>The maximum number of connections to the remoting port that have not sent a greeting yet.</summary>
    public static int ForUngreeted => (int)Math.Min(Share(5), 256);

    /// <summary>How many descriptors the process has open; null if unknown.</summary>
    public static long? Count()
    {
        try
        {
            return Limit is null ? null : new FileSystemEnumerable<bool>("/proc/self/fd", (ref _) => true).LongCount();
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            // Without /proc, only the fixed shares apply.
            return cause.HResult == TooManyOpenFiles ? Limit : null;
        }
    }

    private static long Share(int percent) => Math.Max(16, ((Limit ?? int.MaxValue) - Reserved) * percent / 100);

    [DllImport("libc", EntryPoint = "getrlimit")]
    private static extern int GetLimit(int resource, out Limits limits);

    private readonly record struct Limits(nuint Soft, nuint Hard);
}
