using System.Diagnostics;
using ActorCluster.ActorStores.Wire;
using ActorCluster.AkkaPlugins.Connections;
using ActorCluster.AkkaPlugins.Leases;
using ActorCluster.Client;
using Akka.Actor;
using Akka.Coordination;
using Akka.Event;

namespace ActorCluster.AkkaPlugins;

/// <summary>
/// Akka.Coordination's lease, with a fencing token. A refusal always comes from a majority of the nodes; a failure to ask them is a
/// <see cref="LeaseException"/>. Safe for use by many threads at once.
/// </summary>
public sealed class ActorClusterLease : Lease
{
    /// <summary>The holder gives up after this share of heartbeat-timeout. The rest is its time to stop working.</summary>
    private const double TrustedShare = 0.8;

    private readonly long _instance = Connection.NewIdentity();
    private readonly Lanes _calls = new();
    private readonly Connection _connection;
    private readonly ILoggingAdapter _log;
    private readonly ResolverRequests? _resolver;
    private volatile Holding? _holding;
    private long _round;

    /// <summary>Called by <see cref="LeaseProvider.GetLease"/>.</summary>
    public ActorClusterLease(LeaseSettings settings, ExtendedActorSystem system)
        : base(settings)
    {
        _connection = SharedConnections.Of(system, settings.LeaseConfig);
        _log = Logging.GetLogger(system, typeof(ActorClusterLease));
        if (ResolverRequests.AreNeededFor(settings, system))
        {
            _resolver = new ResolverRequests(_connection, settings, _log);
            _ = Task.Run(() => _resolver.WatchAsync(Request(LeaseAction.Look)));
        }
    }

    /// <summary>
    /// Higher than that of every earlier holder; null while the lease is not held. Send it with each write to another system, and have
    /// that system refuse a lower one than it has seen.
    /// </summary>
    public long? FencingToken => _holding is { IsValid: true } holding ? holding.Token : null;

    private TimeSpan Lasts => Settings.TimeoutSettings.HeartbeatTimeout * TrustedShare;

    /// <summary>
    /// The lease with this name for this owner. Unlike <see cref="LeaseProvider.GetLease"/>, it does not need
    /// <see cref="ActorClusterPlugins.DefaultConfig"/> in the system's settings.
    /// </summary>
    public static ActorClusterLease Get(ActorSystem system, string name, string owner)
    {
        if (!system.Settings.Config.HasPath($"{ActorClusterPlugins.Lease}.lease-class"))
        {
            system.Settings.InjectTopLevelFallback(ActorClusterPlugins.DefaultConfig);
        }

        return (ActorClusterLease)LeaseProvider.Get(system).GetLease(name, ActorClusterPlugins.Lease, owner);
    }

    /// <summary>Whether this owner holds the lease. It reads the clock, so it is false at once after a long pause of the process.</summary>
    public override bool CheckLease() => FencingToken is not null;

    /// <inheritdoc />
    public override Task<bool> Acquire() => Acquire(null);

    /// <inheritdoc />
    public override Task<bool> Acquire(Action<Exception>? leaseLostCallback) => RunAsync(async limit =>
    {
        if (_holding is { } earlier)
        {
            if (earlier.TryReenter(leaseLostCallback))
            {
                return true;
            }

            Lose(earlier, RunOut(null));
            NextRound();
        }

        var request = Request(LeaseAction.Acquire);
        var (reply, askedAt) = await (_resolver?.AcquireAsync(request, IsGoodFrom) ?? _connection.LeaseAsync(request, limit));
        if (reply.Token == 0)
        {
            return false;
        }

        _holding = IsGoodFrom(askedAt) ? new Holding(reply.Token, askedAt, Lasts, leaseLostCallback) : throw RunOut(null);
        _ = KeepAsync(_holding, Request(LeaseAction.Renew));
        return true;
    });

    /// <summary>False if the lease was lost, or another owner holds it. If it fails, the lease is not renewed and runs out.</summary>
    public override Task<bool> Release()
    {
        if (_holding is not { IsValid: false })
        {
            return ReleaseAsync();
        }

        // A shard that has lost its lease blocks a thread on this. Many at once would leave none for the other shards to stop on.
        OnFailure(ReleaseAsync(), cause => _log.Info("A lost lease is left to run out: {0}", cause.Message));
        return Task.FromResult(false);
    }

    private static void OnFailure(Task task, Action<Exception> report) => task.ContinueWith(
        failed => report(failed.Exception!.InnerException!), default, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);

    private Task<bool> ReleaseAsync() => RunAsync(async limit =>
    {
        var (request, wasHeld) = (Request(LeaseAction.Release), CheckLease());
        _holding?.TryEnd(out _);
        NextRound();
        return !(await _connection.LeaseAsync(request, limit)).Reply.IsTaken || wasHeld;
    });

    private bool IsGoodFrom(Moment askedAt) => askedAt.Age < Lasts;

    private void NextRound() => (_holding, _round) = (null, _round + 1);

    private Task<bool> RunAsync(Func<TimeSpan, Task<bool>> call)
    {
        var began = Stopwatch.GetTimestamp();
        return _calls.RunAsync(this, async () =>
        {
            try
            {
                return await call(Settings.TimeoutSettings.OperationTimeout - Stopwatch.GetElapsedTime(began));
            }
            catch (ActorClusterException failure)
            {
                var text = $"lease {Settings.LeaseName}: {failure.Message}";
                throw failure.Code == ErrorCodes.Unavailable ? new LeaseTimeoutException(text, failure) : new LeaseException(text, failure);
            }
        });
    }

    private async Task KeepAsync(Holding holding, LeaseRequest renewal)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(holding.Ended, _connection.Closed);
        Exception? lastFailure = null;
        while (true)
        {
            var pause = TimeSpan.FromTicks(Math.Min(Settings.TimeoutSettings.HeartbeatInterval.Ticks, holding.Left.Ticks));
            await Task.Delay(pause, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (ended.IsCancellationRequested || !holding.IsValid)
            {
                Lose(holding, RunOut(lastFailure));
                return;
            }

            try
            {
                var (reply, askedAt) = await _connection.LeaseAsync(renewal, holding.Left);
                if (reply.Token != holding.Token)
                {
                    Lose(holding, new LeaseException($"lease {Settings.LeaseName} was deleted, or taken over under the same owner's name"));
                }

                holding.Renewed(askedAt);
                lastFailure = null;
            }
            catch (Exception failure)
            {
                // Whatever went wrong, this loop must live to report the loss.
                lastFailure = failure;
            }
        }
    }

    private LeaseTimeoutException RunOut(Exception? cause) => new(
        _connection.Closed.IsCancellationRequested
            ? $"lease {Settings.LeaseName} ends with its actor system"
            : $"lease {Settings.LeaseName} was not confirmed for {Lasts.TotalSeconds:0.#} s: {cause?.Message ?? "this process was paused"}",
        cause);

    private void Lose(Holding holding, LeaseException reason)
    {
        if (!holding.TryEnd(out var callback))
        {
            return;
        }

        _log.Log(_connection.Closed.IsCancellationRequested ? LogLevel.DebugLevel : LogLevel.WarningLevel, null, "{0}", reason.Message);

        // Not on this thread: the callback may wait for another call of this lease.
        OnFailure(Task.Run(() => callback?.Invoke(reason)), cause => _log.Error(cause, "The callback of {0} failed", Settings.LeaseName));
    }

    private LeaseRequest Request(LeaseAction action) => new()
    {
        Name = Settings.LeaseName,
        Action = action,
        Owner = Settings.OwnerName,
        Instance = _instance,
        Round = _round,
        TtlSeconds = (long)Math.Ceiling(Settings.TimeoutSettings.HeartbeatTimeout.TotalSeconds),
    };
}
