using System.Runtime.InteropServices;

namespace ActorCluster.Server.Nodes;

/// <summary>Ends when the process is asked to stop: Ctrl-C, SIGTERM, SIGHUP, or the end of standard input.</summary>
internal sealed class StopSignal : IDisposable
{
    private readonly TaskCompletionSource _signalled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _cancellation = new();
    private readonly PosixSignalRegistration[] _registrations;

    /// <param name="onlyInput">The parent decides, by closing standard input. Of the signals only SIGTERM counts then.</param>
    /// <param name="hangUp">Handles SIGHUP instead of a stop.</param>
    public StopSignal(bool onlyInput, Action? hangUp = null)
    {
        _registrations =
        [
            On(PosixSignal.SIGINT, onlyInput ? null : Interrupt),
            On(PosixSignal.SIGHUP, onlyInput ? null : hangUp ?? Stop),
            On(PosixSignal.SIGTERM, Stop),
        ];
        if (onlyInput)
        {
            _ = Task.Factory.StartNew(WaitForInput, TaskCreationOptions.LongRunning);
        }
    }

    /// <summary>The parent has written a line to standard input.</summary>
    public event Action<string>? Line;

    public Task WhenSignalled => _signalled.Task;

    public CancellationToken Token => _cancellation.Token;

    /// <summary>Whether the signal was Ctrl-C.</summary>
    public bool IsInterrupted { get; private set; }

    public void Dispose() => Array.ForEach(_registrations, registration => registration.Dispose());

    private static PosixSignalRegistration On(PosixSignal signal, Action? act) => PosixSignalRegistration.Create(signal, context =>
    {
        context.Cancel = true;
        act?.Invoke();
    });

    private void Stop()
    {
        _signalled.TrySetResult();
        _cancellation.Cancel();
    }

    private void Interrupt()
    {
        IsInterrupted = true;
        Stop();
    }

    private void WaitForInput()
    {
        using var input = new StreamReader(Console.OpenStandardInput());
        while (input.ReadLine() is { } line)
        {
            Line?.Invoke(line);
        }

        Stop();
    }
}
