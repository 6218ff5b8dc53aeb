using System.Globalization;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Breakers;

/// <summary>
/// Guards one dependency. Calls run where their callers are, and those that succeed end there. What speaks against the dependency goes to
/// <see cref="BreakersActor"/>, whose strategy has it counted here; <see cref="Circuit"/> says what that means. Safe for use by many
/// threads at once.
/// </summary>
internal sealed class Breaker
{
    private const int MaxReason = 200;

    private readonly Lock _gate = new();
    private readonly string _dependency;
    private readonly BreakerRule _rule;
    private readonly ActorSystem _system;
    private readonly IActorRef _supervisor;
    private readonly TimeProvider _time;
    private readonly CallDeadlines _deadlines;
    private readonly Circuit _circuit;
    private long _succeeded;
    private long _failed;
    private long _slow;
    private long _refused;
    private string? _reason;

    public Breaker(string dependency, BreakerRule rule, ActorSystem system, IActorRef supervisor)
    {
        (_dependency, _rule, _system, _supervisor) = (dependency, rule, system, supervisor);
        _time = TimeSetup.TimeOf(system);
        _deadlines = new CallDeadlines(rule.CallTimeout, _time);
        _circuit = new Circuit(rule);
    }

    private TimeSpan Now => TimeSpan.FromTicks(_time.GetTimestamp());

    /// <summary>Makes a call, or refuses it.</summary>
    /// <param name="call">The call.</param>
    /// <param name="isLimited">The time limit ends it; otherwise it ends by itself.</param>
    /// <param name="caller">Cancelled when the caller gives up.</param>
    public async Task<T> CallAsync<T>(Func<CancellationToken, Task<T>> call, bool isLimited, CancellationToken caller)
    {
        caller.ThrowIfCancellationRequested();
        var (epoch, began) = Enter();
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
            Abandon(epoch);
            throw;
        }
        catch (Exception e) when (e is IRequestRefusal && deadline is not { HasPassed: true })
        {
            await AnsweredAsync(epoch, began, deadline, cancellation).ConfigureAwait(false);
            throw;
        }
        catch (Exception e)
        {
            Leave(made, deadline, cancellation);
            var isLate = deadline is { HasPassed: true };
            var cause = isLate ? new TimeoutException($"'{_dependency}' did not answer within {Seconds(_rule.CallTimeout)} s", e) : e;
            await SuperviseAsync(new CallFailure(this, epoch, IsFailure: true, IsSlow(began), ReasonOf(cause))).ConfigureAwait(false);
            if (isLate)
            {
                throw cause;
            }

            throw;
        }

        await AnsweredAsync(epoch, began, deadline, cancellation).ConfigureAwait(false);
        return result;
    }

    /// <summary>For the supervisor's strategy.</summary>
    public void Count(CallFailure failure) => Change(() =>
    {
        _failed += failure.IsFailure ? 1 : 0;
        _succeeded += failure.IsFailure ? 0 : 1;
        _slow += failure.IsSlow ? 1 : 0;
        var openings = _circuit.Openings;
        _circuit.Failed(failure.Epoch, Now, failure.IsFailure, failure.IsSlow);
        _reason = _circuit.Openings > openings ? failure.Reason : _reason;
    });

    /// <summary>Refuses all calls from now on.</summary>
    public BreakerStatus Isolate() => Change(() =>
    {
        _circuit.Isolate();
        _reason = "isolated by hand";
    });

    /// <summary>Whether sagas or web hooks have called through it.</summary>
    public bool IsOfLeader { get; set; }

    /// <summary>Closes it, whatever has opened it.</summary>
    public BreakerStatus Reset() => Change(() =>
    {
        _circuit.Close();
        _reason = null;
    });

    public BreakerStatus Status()
    {
        lock (_gate)
        {
            return new BreakerStatus(_dependency, _circuit.State, _circuit.Openings, _succeeded, _failed, _refused)
            {
                Slow = _slow,
                Active = _circuit.Active,
                Reason = _reason,
                RetryAt = _circuit.State == BreakerState.Open ? _time.GetUtcNow() + _circuit.RefusedFor(Now) : null,
            };
        }
    }

    /// <summary>The node stops.</summary>
    public void Close() => _deadlines.Close();

    private (int Epoch, TimeSpan Began) Enter()
    {
        var now = Now;
        lock (_gate)
        {
            var before = _circuit.State;
            if (!_circuit.TryEnter(now))
            {
                _refused++;
                throw new BreakerOpenException(_dependency, _time.GetUtcNow() + _circuit.RefusedFor(now), before) { Reason = _reason };
            }

            TellOfChange(before);
            return (_circuit.Epoch, now);
        }
    }

    private Task AnsweredAsync(int epoch, TimeSpan began, CallDeadlines.Deadline? deadline, CancellationTokenSource cancellation)
    {
        if (IsSlow(began))
        {
            var reason = $"'{_dependency}' took {Seconds(Now - began)} s";
            Leave(null, deadline, cancellation);
            return SuperviseAsync(new CallFailure(this, epoch, IsFailure: false, IsSlow: true, reason));
        }

        Forget(deadline, cancellation);
        Succeed(epoch);
        return Task.CompletedTask;
    }

    private void Succeed(int epoch)
    {
        var now = _rule.CountsCalls ? Now : default;
        lock (_gate)
        {
            var before = _circuit.State;
            _succeeded++;
            _circuit.Leave();
            _circuit.Succeeded(epoch, now);
            TellOfChange(before);
        }
    }

    private void Abandon(int epoch) => Change(() => _circuit.Abandoned(epoch));

    /// <summary>A call that its caller no longer waits for keeps its place until it has really ended.</summary>
    private void Leave(Task? made, CallDeadlines.Deadline? deadline, CancellationTokenSource cancellation)
    {
        if (made is null or { IsCompleted: true })
        {
            End();
            return;
        }

        made.ContinueWith(
            ended =>
            {
                _ = ended.Exception; // Nobody else looks at it any more.
                End();
            },
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default).Observe("the end of a guarded call");

        void End()
        {
            Forget(deadline, cancellation);
            lock (_gate)
            {
                _circuit.Leave();
            }
        }
    }

    private void Forget(CallDeadlines.Deadline? deadline, CancellationTokenSource cancellation)
    {
        if (deadline is not null)
        {
            _deadlines.Forget(deadline);
        }

        cancellation.Dispose();
    }

    /// <summary>Waits until the failure is counted, so that the caller's next call meets what follows from it.</summary>
    private async Task SuperviseAsync(CallFailure failure)
    {
        _supervisor.Tell(failure, ActorRefs.NoSender);
        await Task.WhenAny(failure.Counted.Task, _system.WhenTerminated).ConfigureAwait(false);
    }

    private bool IsSlow(TimeSpan began) => _rule.SlowCall > TimeSpan.Zero && Now - began >= _rule.SlowCall;

    private BreakerStatus Change(Action step)
    {
        lock (_gate)
        {
            var before = _circuit.State;
            step();
            TellOfChange(before);
            return Status();
        }
    }

    /// <summary>Within the lock, so that all hear of the changes in their order.</summary>
    private void TellOfChange(BreakerState before)
    {
        if (_circuit.State == before)
        {
            return;
        }

        var status = Status();
        if (status.State == BreakerState.Open && _circuit.RefusedFor(Now) is { Ticks: > 0 } rest)
        {
            _system.Log.Warning(
                "The breaker of {0} is open: calls are refused for {1} s. The last failure: {2}", _dependency, Seconds(rest), _reason);
        }
        else
        {
            _system.Log.Info("The breaker of {0} is {1}", _dependency, status.State);
        }

        _system.EventStream.Publish(new BreakerStateChanged(_dependency, before, status.State) { Status = status });
    }

    private static string Seconds(TimeSpan span) => span.TotalSeconds.ToString("0.###", CultureInfo.InvariantCulture);

    private static string ReasonOf(Exception failure)
    {
        // An answer without a body leaves a colon at the end.
        var message = failure.Message.TrimEnd(' ', ':');
        var text = PlainText.OneLine(message.Length == 0 ? failure.GetType().Name : message);
        return text.Length <= MaxReason ? text : text[..(char.IsHighSurrogate(text[MaxReason - 1]) ? MaxReason - 1 : MaxReason)] + "…";
    }
}
