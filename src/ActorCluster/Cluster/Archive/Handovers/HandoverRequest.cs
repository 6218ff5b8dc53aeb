using ActorCluster.Archive.Objects;
using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Handovers;

/// <summary>Runs a <see cref="Successor"/> in real time, before its node starts. Each failure is an <see cref="IOException"/>.</summary>
internal sealed class HandoverRequest
{
    private static readonly TimeSpan PollPause = TimeSpan.FromMilliseconds(200);

    private readonly HandoverLog _log;
    private readonly Successor _successor;
    private readonly Action<string> _warn;
    private readonly CancellationToken _abort;

    /// <param name="store">The archive.</param>
    /// <param name="cluster">The predecessor's ID; empty without one.</param>
    /// <param name="timeout">This instance's timeout.</param>
    /// <param name="warn">Takes lines for the operator.</param>
    /// <param name="abort">Ends the request with an <see cref="OperationCanceledException"/>, unless this instance has taken over.</param>
    public HandoverRequest(IObjectStore store, string cluster, TimeSpan timeout, Action<string> warn, CancellationToken abort)
    {
        var resending = new ResendingStore(store, timeout, TimeProvider.System);
        _log = new(resending, cluster, timeout, TimeProvider.System);
        _successor = new(_log, Id, cluster, () => Production.ReadAsync(resending, default));
        _warn = warn;
        _abort = abort;
    }

    public string Id { get; } = $"{Guid.NewGuid():N}";

    /// <inheritdoc cref="Successor.HasTimedOut"/>
    public bool HasTimedOut => _successor.HasTimedOut;

    /// <summary>Reads <see cref="HandoverLog.Contracts"/>. The predecessor does not notice that.</summary>
    public async Task<IReadOnlyDictionary<string, string>?> ReadContractsAsync()
    {
        await _log.ReadAsync(default);
        return _log.Contracts;
    }

    /// <summary>Asks, and waits for as long as the predecessor or another successor shows that it is alive.</summary>
    public async Task<SuccessorStatus> WaitAsync()
    {
        var status = await StepAsync();
        while (status == SuccessorStatus.Waiting)
        {
            await Task.Delay(PollPause);
            status = await StepAsync();
        }

        if (_successor.HasTimedOut)
        {
            _warn($"The former instance was silent for {_log.View.TimeoutMs / 1000} s, and counts as crashed. "
                + "Any writes that it has not uploaded are lost.");
        }

        return status;
    }

    /// <summary>Shows the other instances that this one is alive. The work is canceled if this one has lost its place.</summary>
    public async Task<T> RenewDuringAsync<T>(Func<CancellationToken, Task<T>> work)
    {
        using var stop = new CancellationTokenSource();
        var working = BlockingThreads.RunAsync(() => work(stop.Token));
        try
        {
            // A step renews only when that is due, so it must come more often.
            while (await Task.WhenAny(working, Task.Delay(_log.Interval / 4, _successor.HasTaken ? default : _abort)) != working)
            {
                await StepAsync();
            }
        }
        catch (Exception cause) when (cause is IOException or OperationCanceledException)
        {
            await stop.CancelAsync();
            await Task.WhenAny(working);
            throw;
        }

        return await working;
    }

    /// <summary>After this, the predecessor cannot resume.</summary>
    public async Task TakeAsync()
    {
        _successor.NoteRestored();
        if (await StepAsync() != SuccessorStatus.Taken)
        {
            throw new IOException("the archive has not recorded the takeover");
        }
    }

    /// <summary>A step is never interrupted, because its write could still arrive.</summary>
    private async Task<SuccessorStatus> StepAsync()
    {
        if (_abort.IsCancellationRequested && !_successor.HasTaken)
        {
            await _successor.WithdrawAsync(default);
            _warn("The start is canceled before the takeover. The former instance serves on.");
            _abort.ThrowIfCancellationRequested();
        }

        return await _successor.StepAsync(default);
    }
}
