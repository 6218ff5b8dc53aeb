using System.Runtime.InteropServices;

namespace ActorCluster.Settings;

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
    public static long? ForClients => Limit is { } limit ? Math.Max(16, limit - Reserved) : null;

    [DllImport("libc", EntryPoint = "getrlimit")]
    private static extern int GetLimit(int resource, out Limits limits);

    private readonly record struct Limits(nuint Soft, nuint Hard);
}
