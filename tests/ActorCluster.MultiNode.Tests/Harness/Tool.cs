using System.Diagnostics;
using ActorCluster.Client.Wire;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>What a program printed, with \n as the line end on every system, and how it ended.</summary>
internal sealed record ToolResult(int ExitCode, string Output, string Error)
{
    public string Output { get; init; } = Output.Replace(Environment.NewLine, "\n", StringComparison.Ordinal);

    public string Error { get; init; } = Error.Replace(Environment.NewLine, "\n", StringComparison.Ordinal);

    public override string ToString() => $"exit code {ExitCode}\n{Output}\n{Error}";
}

/// <summary>Runs a program to its end.</summary>
internal static class Tool
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(150);

    public static Task<ToolResult> RunAsync(string program, string input, params string[] arguments) =>
        RunAsync(new ProcessStartInfo(program, arguments), input);

    /// <summary>Runs a script in <c>sh</c>, where <c>"$@"</c> stands for the command.</summary>
    public static Task<ToolResult> RunInShellAsync(string script, ProcessStartInfo command) =>
        RunAsync(ForeignProgram.Command("sh", ["-c", script, "sh", command.FileName, .. command.ArgumentList]));

    public static async Task<ToolResult> RunAsync(ProcessStartInfo start, string input = "", TimeSpan? timeout = null)
    {
        var limit = timeout ?? Patience;
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        using var process = Process.Start(start)!;
        using var patience = new CancellationTokenSource(limit);
        try
        {
            var output = process.StandardOutput.ReadToEndAsync(patience.Token);
            var error = process.StandardError.ReadToEndAsync(patience.Token);
            await process.StandardInput.WriteAsync(input);
            process.StandardInput.Close();
            await process.WaitForExitAsync(patience.Token);
            return new ToolResult(process.ExitCode, await output, await error);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw new Xunit.Sdk.XunitException(
                $"{start.FileName} {string.Join(' ', start.ArgumentList)} did not end within {limit.TotalSeconds} s");
        }
    }
}
