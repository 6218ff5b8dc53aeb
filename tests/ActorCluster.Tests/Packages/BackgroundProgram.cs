using System.Collections.Concurrent;
using System.Diagnostics;
using Xunit;

namespace ActorCluster.Tests.Packages;

/// <summary>A program that runs until it is disposed.</summary>
internal sealed class BackgroundProgram(Process process) : IAsyncDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(3);

    /// <summary>Returns once the program has printed <paramref name="ready"/>.</summary>
    public static async Task<BackgroundProgram> StartAsync(string ready, string folder, string program, params string[] arguments)
    {
        var (process, lines) = (PackedClone.Start(folder, program, arguments), new ConcurrentQueue<string?>());
        var started = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        process.ErrorDataReceived += (_, line) => lines.Enqueue(line.Data);
        process.OutputDataReceived += (_, line) =>
        {
            lines.Enqueue(line.Data);
            if (line.Data?.Contains(ready, StringComparison.Ordinal) != false)
            {
                started.TrySetResult(line.Data is not null);
            }
        };
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();

        var running = new BackgroundProgram(process);
        using var timeout = new CancellationTokenSource(StartTimeout);
        await using var expiry = timeout.Token.Register(() => started.TrySetResult(false));
        if (!await started.Task)
        {
            await running.DisposeAsync();
            Assert.Fail($"{program} did not print '{ready}':\n{string.Join('\n', lines)}");
        }

        return running;
    }

    public Task KillAsync()
    {
        process.Kill(entireProcessTree: true);
        return process.WaitForExitAsync();
    }

    /// <summary>Sends SIGTERM, so that the program ends its own processes first. Aspire's are not its children.</summary>
    public async ValueTask DisposeAsync()
    {
        UnixSignal.TerminateOrKill(process);
        await process.WaitForExitAsync();
        process.Dispose();
    }
}
