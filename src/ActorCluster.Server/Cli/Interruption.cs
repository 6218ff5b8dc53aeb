using System.Runtime.InteropServices;

namespace ActorCluster.Server.Cli;

/// <summary>Lets a command remove its temporary files when Ctrl-C or SIGTERM stops it. A second signal ends the process at once.</summary>
internal static class Interruption
{
    private const int BySigint = 130;
    private const int BySigterm = 143;

    /// <exception cref="InterruptedException">A signal has cancelled the work.</exception>
    public static async Task<T> AllowCleanupAsync<T>(Func<CancellationToken, Task<T>> work)
    {
        using var stop = new CancellationTokenSource();
        var exitCode = 0;
        using var interrupt = On(PosixSignal.SIGINT, BySigint);
        using var terminate = On(PosixSignal.SIGTERM, BySigterm);
        try
        {
            return await work(stop.Token);
        }
        catch (Exception cause) when (stop.IsCancellationRequested)
        {
            // Ctrl-C also reaches child processes, so the work can fail in other ways before it sees the token.
            throw new InterruptedException(exitCode, cause);
        }

        PosixSignalRegistration On(PosixSignal signal, int code) => PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = Interlocked.Exchange(ref exitCode, code) == 0;
            _ = stop.CancelAsync();
        });
    }
}

internal sealed class InterruptedException(int exitCode, Exception cause) : Exception("interrupted", cause)
{
    public int ExitCode => exitCode;
}
