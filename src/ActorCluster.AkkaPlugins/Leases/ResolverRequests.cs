using System.Diagnostics;
using ActorCluster.ActorStores.Wire;
using ActorCluster.AkkaPlugins.Connections;
using ActorCluster.Client;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Coordination;
using Akka.Event;

namespace ActorCluster.AkkaPlugins.Leases;

/// <summary>
/// Asks for the lease of the split-brain resolver. The resolver takes an error for a refusal and downs its own side, so this asks until
/// it has an answer. By then the other side may have won and released the lease: a late request is refused if another owner has had
/// the lease since this process last saw it free, or else since this process began to look.
/// </summary>
internal sealed class ResolverRequests(Connection connection, LeaseSettings settings, ILoggingAdapter log)
{
    private const string Resolver = "akka.cluster.split-brain-resolver";
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>A request counts as late after this at most: far less than the winner keeps the lease (release-after, 40 s).</summary>
    private static readonly TimeSpan OnTime = TimeSpan.FromSeconds(5);

    private readonly TimeSpan _timeout = ReadTimeout(settings);
    private readonly DateTimeOffset _startedAt = connection.Clock.Now;
    private long _seenFreeAt;

    public static bool AreNeededFor(LeaseSettings lease, ActorSystem system)
    {
        var name = system.Settings.Config.GetString($"{Resolver}.lease-majority.lease-name")?.Trim();
        return lease.LeaseName == (string.IsNullOrEmpty(name) ? $"{system.Name}-akka-sbr" : name);
    }

    /// <summary>Looks at the lease with each heartbeat. That also shows a wrong address or login before there is a split.</summary>
    public async Task WatchAsync(LeaseRequest look)
    {
        while (!connection.Closed.IsCancellationRequested)
        {
            try
            {
                if ((await connection.LeaseAsync(look, settings.TimeoutSettings.OperationTimeout)).Reply is { IsTaken: false } free)
                {
                    Volatile.Write(ref _seenFreeAt, free.Revision);
                }
            }
            catch (ActorClusterException failure)
            {
                log.Warning("A split could not be resolved now, because lease {0} cannot be read: {1}", look.Name, failure.Message);
            }

            await Task.Delay(settings.TimeoutSettings.HeartbeatInterval, connection.Closed)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <param name="isGoodFrom">Whether a lease that was asked for at this moment has not run out yet.</param>
    public async Task<(LeaseReply Reply, Moment AskedAt)> AcquireAsync(LeaseRequest request, Func<Moment, bool> isGoodFrom)
    {
        var (began, seenFreeAt) = (Stopwatch.GetTimestamp(), Volatile.Read(ref _seenFreeAt));
        request.IsRecorded = true;
        for (var isLate = false; ; isLate = true)
        {
            try
            {
                var limit = settings.TimeoutSettings.OperationTimeout;
                var answer = await connection.LeaseAsync(request, isLate || limit < OnTime ? limit : OnTime);
                if (answer.Reply.Token == 0 || isGoodFrom(answer.AskedAt))
                {
                    return answer;
                }
            }
            catch (ActorClusterException failure)
                when (!connection.Closed.IsCancellationRequested && (_timeout == default || Stopwatch.GetElapsedTime(began) < _timeout))
            {
                log.Warning("The split stays unresolved until lease {0} answers: {1}", request.Name, failure.Message);
                await Task.Delay(failure.Code == ErrorCodes.Unavailable ? Pause : settings.TimeoutSettings.OperationTimeout);
            }

            if (seenFreeAt > 0)
            {
                request.UnlessTakenAfter = seenFreeAt;
            }
            else
            {
                request.UnlessTakenAfterUnixMs = _startedAt.ToUnixTimeMilliseconds();
            }
        }
    }

    private static TimeSpan ReadTimeout(LeaseSettings settings)
    {
        List<SettingsError> errors = [];
        var config = settings.LeaseConfig.WithFallback(ActorClusterPlugins.DefaultConfig.GetConfig(ActorClusterPlugins.Lease));
        var timeout = new SettingsReader(config, ActorClusterPlugins.Lease, errors)
            .Duration("resolver-timeout", TimeSpan.Zero, TimeSpan.FromDays(365));
        return errors.Count == 0 ? timeout : throw new SettingsException(errors);
    }
}
