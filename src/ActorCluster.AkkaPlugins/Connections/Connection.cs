using System.Diagnostics;
using ActorCluster.ActorStores;
using ActorCluster.ActorStores.Wire;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using Akka.Actor;
using Akka.Persistence;
using Google.Protobuf;

namespace ActorCluster.AkkaPlugins;

/// <summary>Repeats the calls to one store until they are answered or their time is up. Safe for use by many threads at once.</summary>
/// <exception cref="ActorClusterException">From every task.</exception>
internal sealed class Connection : IDisposable
{
    private static readonly Method<Changes, Outcomes> Change =
        new("Change", Outcomes.Parser, (calls, request, token) => calls.ChangeAsync(request, token));

    private static readonly Method<PageRequest, PageReply> Read =
        new("Read", PageReply.Parser, (calls, request, token) => calls.ReadAsync(request, token));

    private static readonly Method<SnapshotRequest, SnapshotReply> ReadSnapshot =
        new("ReadSnapshot", SnapshotReply.Parser, (calls, request, token) => calls.ReadSnapshotAsync(request, token));

    private static readonly Method<LeaseRequest, LeaseReply> Lease =
        new("Lease", LeaseReply.Parser, (calls, request, token) => calls.Leases.CallAsync(request, token));

    /// <summary>A node that is frozen or cut off is left after so long, or after a quarter of the call's time.</summary>
    private static readonly TimeSpan FirstPatience = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(500);

    private readonly Transports _transports;
    private readonly CancellationTokenSource _closed = new();

    public Connection(ConnectionSettings settings, Transports transports, ITimeProvider clock)
    {
        (Settings, _transports, Clock) = (settings, transports, clock);
        Writes = new WriteQueue(settings, changes => CallAsync(Change, () => changes, settings.Timeout));
    }

    public ConnectionSettings Settings { get; }

    public ITimeProvider Clock { get; }

    public WriteQueue Writes { get; }

    /// <summary>Canceled when the actor system has ended.</summary>
    public CancellationToken Closed => _closed.Token;

    /// <summary>A random number that is not 0.</summary>
    public static long NewIdentity() => Random.Shared.NextInt64(1, long.MaxValue);

    public Task<PageReply> ReadAsync(PageRequest request)
    {
        SurrogateCheck.Checked(request.HasId ? request.Id : request.Tag);
        request.Store = Settings.Store;
        return CallAsync(Read, () => request, Settings.Timeout, request.Waits ? ActorCalls.LongestWait : default);
    }

    public Task<SnapshotReply> ReadSnapshotAsync(string id, SnapshotBounds bounds, int part)
    {
        var request = new SnapshotRequest { Store = Settings.Store, Id = SurrogateCheck.Checked(id), Bounds = bounds, Part = part };
        return CallAsync(ReadSnapshot, () => request, Settings.Timeout);
    }

    /// <returns>The reply, and the moment before the attempt that got it.</returns>
    public async Task<(LeaseReply Reply, Moment AskedAt)> LeaseAsync(LeaseRequest request, TimeSpan limit)
    {
        SurrogateCheck.Checked(request.Name);
        SurrogateCheck.Checked(request.Owner);
        var askedAt = new Moment(Clock);
        request.Store = Settings.Store;
        var reply = await CallAsync(Lease, Stamped, limit);
        return (reply, askedAt);

        LeaseRequest Stamped()
        {
            askedAt = new Moment(Clock);
            return request;
        }
    }

    public async Task<PersistenceHealthCheckResult> CheckHealthAsync()
    {
        try
        {
            await CallAsync(Read, () => new PageRequest { Store = Settings.Store, Ids = true }, Min(FirstPatience, Settings.Timeout));
            return new PersistenceHealthCheckResult(PersistenceHealthStatus.Healthy, "a majority answers");
        }
        catch (ActorClusterException failure)
        {
            return new PersistenceHealthCheckResult(PersistenceHealthStatus.Unhealthy, failure.Message, failure);
        }
    }

    public void Dispose()
    {
        _closed.Cancel();
        _transports.Dispose();
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    /// <param name="wait">How long the node may hold the request on purpose.</param>
    private async Task<TReply> CallAsync<TRequest, TReply>(
        Method<TRequest, TReply> method, Func<TRequest> request, TimeSpan limit, TimeSpan wait = default)
        where TRequest : IMessage
        where TReply : IMessage<TReply>
    {
        var (began, patience) = (Stopwatch.GetTimestamp(), Min(FirstPatience, limit / 4));
        var (reasons, mayBeDone) = (new HashSet<string>(), false);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(Closed);
        try
        {
            var attempts = new Attempts<ITransport>(_transports, Repetition.Idempotent, FirstPause, LongestPause);
            return await attempts.RunAsync(AttemptAsync, over.Token);
        }
        catch (OperationCanceledException)
        {
            var message = Closed.IsCancellationRequested
                ? "the actor system has ended"
                : $"ActorCluster gave no answer in {Math.Max(0, limit.TotalSeconds):0.#} s: {string.Join("; ", reasons.Take(5))}";
            throw mayBeDone && ReferenceEquals(method, Change)
                ? new OutcomeUnknownException(message)
                : new ActorClusterException(ErrorCodes.Unavailable, message);
        }

        async Task<TReply> AttemptAsync(ITransport transport)
        {
            if (Left() <= TimeSpan.Zero || Closed.IsCancellationRequested)
            {
                throw new OperationCanceledException();
            }

            over.CancelAfter(Timeout.InfiniteTimeSpan);
            using var attempt = new CancellationTokenSource(Min(patience, Left()) + wait);
            try
            {
                return await transport.CallAsync(method, request(), attempt.Token);
            }
            catch (CallFailedException failure) when (failure.IsWorthRepeating || failure.MayBeDone)
            {
                reasons.Add(failure.Message);
                mayBeDone |= failure.MayBeDone;
                patience *= attempt.IsCancellationRequested ? 1.25 : 1;

                // The deadline cuts the next pause short. It comes a moment late, so that a silent endpoint still loses its turn.
                over.CancelAfter(Left() < LongestPause ? Left() + FirstPause : Timeout.InfiniteTimeSpan);
                throw failure.IsWorthRepeating ? failure : CallFailedException.Lost(failure.Message);
            }
        }

        TimeSpan Left() => limit - Min(limit, Stopwatch.GetElapsedTime(began));
    }
}
