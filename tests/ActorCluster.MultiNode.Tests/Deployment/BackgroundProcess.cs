using System.Collections.Concurrent;
using System.Diagnostics;

namespace ActorCluster.MultiNode.Tests.Deployment;

/// <summary>A process whose output is kept, and that is killed with its children when it is disposed of.</summary>
internal sealed class BackgroundProcess : IAsyncDisposable
{
    private readonly ConcurrentQueue<string?> _lines = new();

    public BackgroundProcess(ProcessStartInfo start)
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        Process = new Process { StartInfo = start };
        Process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data);
        Process.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data);
        Process.Start();
        Process.BeginOutputReadLine();
        Process.BeginErrorReadLine();
    }

    public Process Process { get; }

    public string Log => string.Join('\n', _lines);

    public async ValueTask DisposeAsync()
    {
        Process.Kill(entireProcessTree: true);
        await Process.WaitForExitAsync();
        Process.Dispose();
    }
}
