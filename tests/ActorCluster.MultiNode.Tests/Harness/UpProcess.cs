using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Server.Nodes;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary><c>actorcluster up</c> as a process of its own.</summary>
internal sealed class UpProcess : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly Process _process;

    private UpProcess(string data)
    {
        var start = OwnProcess.Command("up", "--data", data);
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        _process = new Process { StartInfo = start };
        _process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        _process.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        _process.Start();
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>What it and its nodes have printed.</summary>
    public string Output => string.Join('\n', _lines);

    public int Pid => _process.Id;

    /// <summary>Starts it, and waits until it says that the cluster serves.</summary>
    public static async Task<UpProcess> ServingAsync(string data)
    {
        // While a node does not run, another program's connection may have its port for a moment.
        await Eventually.HoldsAsync("the nodes' ports are free", () => Task.FromResult(ClusterLayout.Of(null, data, null).Obstacles().Count == 0));
        var up = new UpProcess(data);
        var serves = () => up.Output.Contains("The cluster serves.", StringComparison.Ordinal);
        await Eventually.HoldsAsync("up serves or has ended", () => Task.FromResult(serves() || up._process.HasExited));
        if (serves()) return up;
        await up.DisposeAsync();
        throw new Xunit.Sdk.XunitException($"up does not serve:\n{up.Output}");
    }

    /// <summary>Stops it with all its nodes.</summary>
    public async ValueTask DisposeAsync()
    {
        UnixSignal.TerminateOrKill(_process);
        await _process.WaitForExitAsync();
        _process.Dispose();
    }
}
