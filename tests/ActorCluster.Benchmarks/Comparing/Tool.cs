using System.Diagnostics;
using System.Text.RegularExpressions;

namespace ActorCluster.Benchmarks.Comparing;

/// <summary>Runs other programs to their end.</summary>
internal static partial class Tool
{
    /// <returns>The standard output.</returns>
    public static async Task<string> RunAsync(ProcessStartInfo start)
    {
        start.RedirectStandardOutput = true;
        using var process = Process.Start(start)!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return process.ExitCode == 0 ? output : throw new InvalidOperationException($"{start.FileName} has ended with the error above");
    }

    public static async Task<string> VersionOfAsync(string program) => Version().Match(await RunAsync(new(program, "--version"))).Value;

    /// <summary>The version of the package that declares a type.</summary>
    public static string VersionOf<T>() =>
        Version().Match(FileVersionInfo.GetVersionInfo(typeof(T).Assembly.Location).ProductVersion!).Value;

    [GeneratedRegex(@"\d+(\.\d+)+")]
    private static partial Regex Version();
}
