using System.Collections.Concurrent;
using ActorCluster.Settings;
using Akka.Actor;

namespace ActorCluster.Breakers;

/// <summary>The circuit breakers of this node. Safe for use by many threads at once.</summary>
public sealed class CircuitBreakers : ICircuitBreakers
{
    private readonly ConcurrentDictionary<string, Breaker> _breakers = new(StringComparer.Ordinal);
    private Func<string, Breaker> _make = _ => throw new InvalidOperationException("the node is not started yet");
    private IActorRef _supervisor = ActorRefs.Nobody;
    private volatile bool _isStopped;

    internal CircuitBreakers()
    {
    }

    /// <summary>All breakers that were called or isolated, ordered by name.</summary>
    public IReadOnlyList<BreakerStatus> Status() =>
        [.. _breakers.Values.Select(breaker => breaker.Status()).OrderBy(status => status.Dependency, StringComparer.Ordinal)];

    /// <inheritdoc/>
    public BreakerStatus Isolate(string dependency) => Of(dependency).Isolate();

    /// <inheritdoc/>
    public BreakerStatus? Reset(string dependency) => _breakers.GetValueOrDefault(dependency)?.Reset();

    /// <summary>What an operator should look at: each breaker that refuses calls.</summary>
    internal IEnumerable<string> Warnings(bool withCauses = true) =>
        from breaker in Status()
        where breaker.State != BreakerState.Closed
        let state = breaker.State == BreakerState.Isolated ? "isolated" : withCauses ? $"open: {breaker.Reason}" : "open"
        select $"the breaker of {PlainText.OneLine(breaker.Dependency)} is {state}";

    /// <summary>Starts /user/breakers; before that no call can be made.</summary>
    internal void Start(ActorSystem system, BreakerSettings settings)
    {
        var supervisor = _supervisor = system.ActorOf(Props.Create(() => new BreakersActor()), BreakersActor.Name);
        Volatile.Write(ref _make, dependency => new Breaker(dependency, settings.For(dependency), system, supervisor));
        system.RegisterOnTermination(Stop);
    }

    /// <inheritdoc/>
    public Task<T> CallAsync<T>(string dependency, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken) =>
        Of(dependency).CallAsync(call, isLimited: true, cancellationToken);

    /// <inheritdoc/>
    Task<T> ICallGuard.CallUnlimitedAsync<T>(
        string dependency, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        var breaker = Of(dependency);
        breaker.IsOfLeader = true;
        return breaker.CallAsync(call, isLimited: false, cancellationToken);
    }

    /// <summary>This node leads no more, so no saga or web hook will make the trial call that would close these.</summary>
    internal void ResetAfterLeading()
    {
        foreach (var breaker in _breakers.Values)
        {
            if (breaker.IsOfLeader && breaker.Status().State is BreakerState.Open or BreakerState.HalfOpen)
            {
                breaker.Reset();
            }
        }
    }

    /// <inheritdoc/>
    void ICallGuard.Forget(string dependency)
    {
        if (_breakers.TryGetValue(dependency, out var breaker) && breaker.Status().State != BreakerState.Isolated)
        {
            _breakers.TryRemove(dependency, out _);
            _supervisor.Tell(new BreakersActor.Forget(breaker));
        }
    }

    /// <summary>Makes a call; where the breaker refuses it, the fallback stands in for it.</summary>
    public async Task<T> CallAsync<T>(
        string dependency,
        Func<CancellationToken, Task<T>> call,
        Func<BreakerOpenException, T> fallback,
        CancellationToken cancellationToken)
    {
        try
        {
            return await CallAsync(dependency, call, cancellationToken);
        }
        catch (BreakerOpenException open)
        {
            return fallback(open);
        }
    }

    private Breaker Of(string dependency)
    {
        var breaker = _breakers.TryGetValue(dependency, out var known) ? known : _breakers.GetOrAdd(dependency, Volatile.Read(ref _make));
        if (!_isStopped)
        {
            return breaker;
        }

        breaker.Close();
        throw new InvalidOperationException("the node has stopped");
    }

    private void Stop()
    {
        _isStopped = true;
        foreach (var breaker in _breakers.Values)
        {
            breaker.Close();
        }
    }
}
