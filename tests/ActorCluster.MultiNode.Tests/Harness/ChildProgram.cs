using System.Collections.Concurrent;
using System.Diagnostics;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>A program that runs beside a test, until it ends or is killed.</summary>
internal sealed class ChildProgram : IAsyncDisposable
{
    private readonly ConcurrentQueue<string?> _lines = [];
    private readonly Process _process;

    public ChildProgram(ProcessStartInfo start)
    {
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data);
        _process.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public int Id => _process.Id;

    public bool HasEnded => _process.HasExited;

    public string Output => string.Join('\n', _lines);

    public void AssertRuns() => Assert.False(_process.HasExited, Output);

    public Task WhenPrintedAsync(string text) => Eventually.HoldsAsync($"the program prints '{text}'", () =>
    {
        AssertRuns();
        return Output.Contains(text, StringComparison.Ordinal);
    });

    public async Task<int> WhenEndedAsync()
    {
        await _process.WaitForExitAsync();
        return _process.ExitCode;
    }

    public Task KillAsync()
    {
        _process.Kill();
        return _process.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _process.Dispose();
    }
}
