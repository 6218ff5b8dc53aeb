namespace ActorCluster.EntityFrameworkCore.Workers;

/// <summary>A worker for which callers wait.</summary>
internal interface IAwaitedWorker
{
    bool HasWaiters { get; }

    /// <summary>It can run again after a stop.</summary>
    Task RunAsync(CancellationToken stop);
}

/// <summary>
/// Runs the tables of a host without the new defaults. Their code may use any hosted service, so they stop before all of those. The host's
/// last requests may still wait for a table, so a table runs again for as long as a caller in this instance waits.
/// </summary>
internal sealed class EarlyTables(List<IAwaitedWorker> tables) : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;

    /// <param name="end">Ends the runs for waiting callers too.</param>
    public async Task RunAsync(CancellationToken end)
    {
        using var first = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token, end);
        _running = Task.WhenAll(tables.Select(table => Task.Run(() => table.RunAsync(first.Token), CancellationToken.None)));
        await _running.ConfigureAwait(false);
        await Task.WhenAll(tables.Select(table => ServeWaitersAsync(table, end))).ConfigureAwait(false);
    }

    public async Task StopAsync(CancellationToken hostTimeout)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _running.WaitAsync(hostTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose() => _stopping.Cancel();

    private static async Task ServeWaitersAsync(IAwaitedWorker table, CancellationToken end)
    {
        while (await PauseUntilAsync(() => table.HasWaiters, end).ConfigureAwait(false))
        {
            using var served = CancellationTokenSource.CreateLinkedTokenSource(end);
            var running = Task.Run(() => table.RunAsync(served.Token), CancellationToken.None);
            await PauseUntilAsync(() => !table.HasWaiters, end).ConfigureAwait(false);
            await served.CancelAsync().ConfigureAwait(false);
            await running.ConfigureAwait(false);
        }
    }

    /// <returns>False if the end has come first.</returns>
    private static async Task<bool> PauseUntilAsync(Func<bool> condition, CancellationToken end)
    {
        while (!end.IsCancellationRequested && !condition())
        {
            await Task.Delay(PollInterval, TimeProvider.System, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return !end.IsCancellationRequested;
    }
}
