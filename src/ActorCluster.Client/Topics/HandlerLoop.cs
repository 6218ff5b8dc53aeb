namespace ActorCluster.Client.Topics;

/// <summary>Runs the handler of an event, keeps the event meanwhile, and settles it by the way the handler ends.</summary>
internal sealed class HandlerLoop(Func<CancellationToken, Task> handle, Action<Exception>? failed)
{
    /// <summary>A handler that hangs must not keep its events for ever.</summary>
    public TimeSpan ExtendFor { get; init; } = TimeSpan.FromMinutes(5);

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public async Task RunAsync(ReceivedEvent each, CancellationToken stop)
    {
        var failure = await HandleAsync(each, stop).ConfigureAwait(false);
        if (failure is not null)
        {
            failed?.Invoke(failure);
            stop.ThrowIfCancellationRequested(); // Libraries wrap a cancellation in exceptions of their own.
        }

        if (!each.IsSettled)
        {
            await SettleAsync(each, failure, stop).ConfigureAwait(false);
        }
    }

    /// <returns>What the handler has thrown; null if it has returned.</returns>
    private async Task<Exception?> HandleAsync(ReceivedEvent each, CancellationToken stop)
    {
        using var handled = new CancellationTokenSource();
        using var useless = CancellationTokenSource.CreateLinkedTokenSource(stop);
        each.Batch.Rules.IsExtendedByLoop = true;
        var keeping = KeepAsync(each, useless, handled.Token);
        try
        {
            await handle(useless.Token).ConfigureAwait(false);
            return null;
        }
        catch (OperationCanceledException cause) when (useless.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            return new TaskCanceledException("the handler's time is over, or the group has taken its event back", cause, useless.Token);
        }
        catch (Exception cause) when (!(cause is OperationCanceledException && stop.IsCancellationRequested))
        {
            return cause;
        }
        finally
        {
            handled.Cancel();

            // An extension under way is canceled. If one has failed because the node has stopped, settling the event reports that.
            await keeping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>It goes on during a stop, and if the handler has settled early: it keeps the later events of the member too.</summary>
    private async Task KeepAsync(ReceivedEvent each, CancellationTokenSource useless, CancellationToken handled)
    {
        for (var began = Time.GetTimestamp(); !handled.IsCancellationRequested;)
        {
            // The handler may have extended the event itself during a wait, or its extension may have failed.
            var (left, whole) = each.Batch.Rules.HoldOf(each.Offset);
            var mayExtend = Time.GetElapsedTime(began) / each.Runs < ExtendFor;
            if ((mayExtend ? left - (whole / 2) : left) is { TotalMilliseconds: >= 1 } wait)
            {
                var lookAgain = (whole / 4) + TimeSpan.FromMilliseconds(1);
                await Task.Delay(wait < lookAgain ? wait : lookAgain, Time, handled)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            else if (!mayExtend || !(await TryExtendAsync(each, handled).ConfigureAwait(false) || each.IsSettled))
            {
                await (each.IsSettled ? Task.CompletedTask : useless.CancelAsync()).ConfigureAwait(false);
                return;
            }
        }
    }

    /// <returns>False if the event is lost.</returns>
    private static async Task<bool> TryExtendAsync(ReceivedEvent each, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                await each.ExtendAsync(null, cancellation).ConfigureAwait(false);
                return true;
            }
            catch (Exception lost) when (each.IsLostBy(lost))
            {
                return false;
            }
            catch (ActorClusterException)
            {
                // A client gives up sooner than the group does. If the cluster stays away, settling the event reports that.
                await Task.Delay(BatchRules.RetryPause, cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Work that is done is acknowledged even while the application stops, or it would be done again.</summary>
    private async Task SettleAsync(ReceivedEvent each, Exception? failure, CancellationToken stop)
    {
        using var patience = new CancellationTokenSource();
        using var stopping = stop.Register(() => patience.CancelAfter(BatchRules.LeaveWithin));
        try
        {
            var settling = failure is null
                ? each.AcknowledgeAsync(patience.Token)
                : each.RefuseAsync($"{failure.GetType().Name}: {failure.Message}", null, patience.Token);
            await settling.ConfigureAwait(false);
        }
        catch (Exception lost) when (each.IsLostBy(lost))
        {
            failed?.Invoke(lost);
        }
    }
}
