using System.Text;
using ActorCluster.Server.Cli;
using ActorCluster.Server.Terminal;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>
/// Runs <c>actorcluster</c> in the test's own process. Tests of signals, pipes, the environment or the working directory, and the commands
/// <c>node</c>, <c>up</c> and <c>demo</c>, need a process: see <see cref="Tool"/>.
/// </summary>
internal static class CommandLine
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(150);

    public static Task<ToolResult> RunAsync(params string[] arguments) => RunAsync(arguments, input: "");

    public static async Task<ToolResult> RunAsync(string[] arguments, string input)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        using MemoryStream source = new(Encoding.UTF8.GetBytes(input)), output = new(), error = new();
        Stdio.Redirect(source, output, error);
        var exitCode = await Task.Run(() => CommandTree.RunAsync(arguments, timeout.Token));
        var result = new ToolResult(exitCode, Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(error.ToArray()));
        return timeout.IsCancellationRequested ? throw new TimeoutException($"{string.Join(' ', arguments)}: {result}") : result;
    }
}
