using System.Runtime.InteropServices;

namespace ActorCluster;

/// <summary>How many files and connections this process may have open. .NET ends a process that has run out of them.</summary>
internal static class OpenFiles
{
    /// <summary>A lower limit is warned of.</summary>
    public const long Enough = 2048;

    /// <summary>For the program's assemblies, the node's data and the other members.</summary>
    private const long Reserved = 600;

    private const int NoFileOnLinux = 7;

    /// <summary>Null if it is unknown. .NET has raised it to the hard limit.</summary>
    public static long? Limit =>
        OperatingSystem.IsLinux() && GetLimit(NoFileOnLinux, out var limit) == 0 && limit.Soft < int.MaxValue ? (long)limit.Soft : null;

    /// <summary>The most connections of clients.</summary>
    public static long ForClients => Share(70);

    /// <summary>The most HTTP calls of sagas at one time.</summary>
    public static long ForCalls => Share(20);

    /// <summary>The most connections to services that stay open after their call.</summary>
    public static long ForReuse => Share(5);

    /// <summary>The most connections to the remoting port that have sent no message yet.</summary>
    public static int ForUngreeted => (int)Math.Min(Share(5), 256);

    private static long Share(int percent) => Math.Max(16, ((Limit ?? int.MaxValue) - Reserved) * percent / 100);

    [DllImport("libc", EntryPoint = "getrlimit")]
    private static extern int GetLimit(int resource, out Limits limits);

    private readonly record struct Limits(nuint Soft, nuint Hard);
}
