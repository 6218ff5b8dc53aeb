namespace ActorCluster.Breakers;

/// <summary>Runs the calls of one breaker on their callers' threads, and tells it how each has ended. Thread-safe.</summary>
internal sealed class GuardedCalls(Breaker breaker, TimeProvider time)
{
    private readonly CallDeadlines _deadlines = new(breaker.Rule.CallTimeout, time);

    /// <summary>Makes a call, or refuses it.</summary>
    /// <param name="call">The call.</param>
    /// <param name="isLimited">The time limit ends it; otherwise it ends by itself.</param>
    /// <param name="caller">Cancelled when the caller gives up.</param>
    public async Task<T> CallAsync<T>(Func<CancellationToken, Task<T>> call, bool isLimited, CancellationToken caller)
    {
        caller.ThrowIfCancellationRequested();
        var circuit = breaker.Enter();
        var began = breaker.Now;
        var cancellation = CancellationTokenSource.CreateLinkedTokenSource(caller);
        var deadline = isLimited ? _deadlines.Watch(cancellation) : null; // Before the call, which may block.
        Task<T>? made = null;
        T result;
        try
        {
            made = call(cancellation.Token);
            if (deadline is { HasPassed: true })
            {
                throw new OperationCanceledException(cancellation.Token);
            }

            // Only a call with its own time limit can tell that limit from a caller's cancellation, so it is awaited to its end.
            result = await (isLimited ? made.WaitAsync(cancellation.Token) : made).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (caller.IsCancellationRequested)
        {
            Leave(made, deadline, cancellation);
            breaker.NoteProbe(circuit, isInFlight: false);
            throw;
        }
        catch (Exception e) when (e is IRequestRefusal && deadline is not { HasPassed: true })
        {
            End(deadline, cancellation);
            await AnsweredAsync(circuit, began).ConfigureAwait(false);
            throw;
        }
        catch (Exception e)
        {
            Leave(made, deadline, cancellation);
            var isLate = deadline is { HasPassed: true };
            var cause = isLate ? TimeoutAround(e) : e;
            await breaker.FailAsync(new(circuit, cause.GetType().Name, cause.Message) { IsSlow = IsSlow(began) }).ConfigureAwait(false);
            if (isLate)
            {
                throw cause;
            }

            throw;
        }

        End(deadline, cancellation);
        await AnsweredAsync(circuit, began).ConfigureAwait(false);
        return result;
    }

    /// <summary>The node stops.</summary>
    public void Close() => _deadlines.Close();

    private TimeoutException TimeoutAround(Exception inner) =>
        new($"'{breaker.Dependency}' did not answer within {Breaker.Seconds(breaker.Rule.CallTimeout)} s", inner);

    private Task AnsweredAsync(Circuit circuit, TimeSpan began)
    {
        if (IsSlow(began))
        {
            var message = $"'{breaker.Dependency}' took {Breaker.Seconds(breaker.Now - began)} s";
            return breaker.FailAsync(new(circuit, "slow calls", message) { IsFailure = false, IsSlow = true });
        }

        breaker.Succeed(circuit);
        return Task.CompletedTask;
    }

    /// <summary>A call that its caller no longer waits for keeps its place until it has really ended.</summary>
    private void Leave(Task? made, CallDeadlines.Deadline? deadline, CancellationTokenSource cancellation)
    {
        if (made is null or { IsCompleted: true })
        {
            End(deadline, cancellation);
            return;
        }

        made.ContinueWith(
            ended =>
            {
                _ = ended.Exception; // Nobody else looks at it any more.
                End(deadline, cancellation);
            },
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default).Observe("the end of a guarded call");
    }

    private void End(CallDeadlines.Deadline? deadline, CancellationTokenSource cancellation)
    {
        if (deadline is not null)
        {
            _deadlines.Forget(deadline);
        }

        cancellation.Dispose();
        breaker.Leave();
    }

    private bool IsSlow(TimeSpan began) => breaker.Rule.SlowCall > TimeSpan.Zero && breaker.Now - began >= breaker.Rule.SlowCall;
}
