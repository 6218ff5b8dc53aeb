using System.Collections.Concurrent;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Circuits;
using ActorCluster.Settings;
using Akka.Actor;

namespace ActorCluster.Breakers;

/// <summary>The circuit breakers of this node. Safe for use by many threads at once.</summary>
internal sealed class CircuitBreakers : ICircuitBreakers
{
    private const int BreakerBytes = 4 << 10;

    private readonly ConcurrentDictionary<string, Breaker> _breakers = new(StringComparer.Ordinal);
    private Func<string, BreakerRule?, Breaker> _make = (_, _) => throw new InvalidOperationException("the node is not started yet");
    private HeapTally? _heap;
    private HeapBudget? _budget;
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

    /// <summary>Each breaker that refuses calls. An activity's open circuit is left to the warning about the calls that wait.</summary>
    internal IEnumerable<Concern> Concerns() => Concern.FirstFew(
        from breaker in Status()
        where breaker.State != BreakerState.Closed
        let isIsolated = breaker.State == BreakerState.Isolated
        where isIsolated || !DeclaredBreaker.IsName(breaker.Dependency)
        let text = $"the breaker of {PlainText.OneLine(breaker.Dependency)} is {(isIsolated ? "isolated" : "open")}"
        select new Concern(text, "breakers") { Kind = "breaker", Detailed = isIsolated ? null : $"{text}: {breaker.Reason}" },
        more => new($"{PlainText.Count(more, "more breaker is", "more breakers are")} not closed", "breakers"));

    internal IEnumerable<string> Warnings(bool withCauses = true) => Concerns().Select(concern => concern.ShownWith(withCauses).Text);

    /// <summary>Starts /user/breakers; before that no call can be made.</summary>
    internal void Start(ActorSystem system, BreakerSettings settings, HeapTally heap, HeapBudget budget)
    {
        _heap = heap;
        _budget = budget;
        var supervisor = system.ActorOf(Props.Create(() => new BreakersActor()), BreakersActor.Name);
        Volatile.Write(ref _make, (dependency, rule) => new Breaker(dependency, rule ?? settings.For(dependency), system, supervisor));
        system.RegisterOnTermination(Stop);
    }

    /// <inheritdoc/>
    public Task<T> CallAsync<T>(string dependency, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken) =>
        Of(dependency).Calls.CallAsync(call, isLimited: true, cancellationToken);

    /// <inheritdoc/>
    Task<T> ICallGuard.CallUnlimitedAsync<T>(
        string dependency, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        // Sagas can name services without end. Their calls are not refused, so the result does not matter.
        MakeRoomFor(dependency);
        var breaker = Of(dependency);
        breaker.IsOfLeader = true;
        return breaker.Calls.CallAsync(call, isLimited: false, cancellationToken);
    }

    /// <summary>The breaker of calls that run elsewhere. It has its own rule, and is kept until it is forgotten.</summary>
    /// <param name="dependency">Its name.</param>
    /// <param name="rule">Replaces the settings.</param>
    /// <param name="follower">See <see cref="Breaker.Follower"/>.</param>
    internal Breaker Declare(string dependency, BreakerRule rule, Action follower)
    {
        lock (_breakers)
        {
            // An operator may have isolated it before its first worker came to this node.
            if (_breakers.TryGetValue(dependency, out var early) && early is { Follower: null } && early.Rule != rule)
            {
                var isIsolated = early.Status().State == BreakerState.Isolated;
                _breakers.TryRemove(dependency, out _);
                early.Retire();
                if (isIsolated)
                {
                    Add(dependency, rule).Isolate();
                }
            }

            var breaker = Add(dependency, rule);
            breaker.Follower = follower;
            return breaker;
        }
    }

    internal bool IsClosed(string dependency) => _breakers.GetValueOrDefault(dependency)?.Status().State is null or BreakerState.Closed;

    /// <summary>The last error of each breaker that failures have opened: its message, or else only its type.</summary>
    internal IEnumerable<(string Dependency, string Error)> LastErrors(bool withCauses) =>
        from breaker in _breakers.Values
        let status = breaker.Status()
        where status.State is BreakerState.Open or BreakerState.HalfOpen
        select (status.Dependency, (withCauses ? status.Reason : breaker.ErrorType) ?? "");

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
        lock (_breakers)
        {
            if (!_breakers.TryGetValue(dependency, out var breaker))
            {
                return;
            }

            breaker.Follower = null;
            if (breaker.Status().State != BreakerState.Isolated)
            {
                _breakers.TryRemove(dependency, out _);
                breaker.Retire();
                Reweigh();
            }
        }
    }

    /// <inheritdoc/>
    public Task<T> CallAsync<T>(
        string dependency,
        Func<CancellationToken, Task<T>> call,
        Func<BreakerOpenException, T> fallback,
        CancellationToken cancellationToken) => CallOrFallBackAsync(this, dependency, call, fallback, cancellationToken);

    internal static async Task<T> CallOrFallBackAsync<T>(
        ICallGuard guard,
        string dependency,
        Func<CancellationToken, Task<T>> call,
        Func<BreakerOpenException, T> fallback,
        CancellationToken cancellationToken)
    {
        // A call that was made may have had its effect before another breaker refused a part of it.
        var wasMade = false;
        try
        {
            return await guard.CallAsync(dependency, MakeCall, cancellationToken);
        }
        catch (BreakerOpenException open) when (!wasMade)
        {
            return fallback(open);
        }

        Task<T> MakeCall(CancellationToken stop)
        {
            wasMade = true;
            return call(stop);
        }
    }

    /// <summary>Forgets idle breakers if a new one does not fit. Returns why it still does not; null if it does.</summary>
    internal string? MakeRoomFor(string dependency)
    {
        if (_breakers.ContainsKey(dependency) || _budget?.HasRoomFor(HeapKind.Breakers, BreakerBytes) != false)
        {
            return null;
        }

        foreach (var (name, breaker) in _breakers)
        {
            if (breaker.Follower is null && breaker.Status() is { Active: 0 } status
                && (breaker.IsOfLeader || status.State == BreakerState.Closed))
            {
                ((ICallGuard)this).Forget(name);
            }
        }

        return _budget.ProblemOf(HeapKind.Breakers, BreakerBytes);
    }

    private void Reweigh() => _heap?.Set(HeapKind.Breakers, _breakers.Count * (long)BreakerBytes);

    /// <summary>Under the lock, because a breaker that lost a race would leave its actor behind.</summary>
    private Breaker Add(string dependency, BreakerRule? rule)
    {
        lock (_breakers)
        {
            var breaker = _breakers.GetOrAdd(dependency, Volatile.Read(ref _make), rule);
            Reweigh();
            return breaker;
        }
    }

    private Breaker Of(string dependency)
    {
        if (!_breakers.TryGetValue(dependency, out var breaker))
        {
            breaker = Add(dependency, rule: null);
        }

        if (!_isStopped)
        {
            return breaker;
        }

        breaker.Calls.Close();
        throw new InvalidOperationException("the node has stopped");
    }

    private void Stop()
    {
        _isStopped = true;
        foreach (var breaker in _breakers.Values)
        {
            breaker.Calls.Close();
        }
    }
}
