using ActorCluster.ActorStores;
using ActorCluster.ActorStores.Wire;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using Akka.Actor;
using Akka.Persistence;
using Google.Protobuf;

namespace ActorCluster.AkkaPlugins.Connections;

/// <summary>The calls to one store, each a <see cref="DeadlineCall"/>. Safe for use by many threads at once.</summary>
/// <exception cref="ActorClusterException">From every task.</exception>
internal sealed class Connection : IDisposable
{
    private const string Service = "/actorcluster.actors.Actors";

    private readonly ClusterCalls? _calls;
    private readonly CancellationTokenSource _closed = new();

    /// <param name="settings">The store and its limits.</param>
    /// <param name="calls">The cluster, disposed with this connection; null if there is a <see cref="Refusal"/>.</param>
    /// <param name="clock">The clock of leases.</param>
    public Connection(ConnectionSettings settings, ClusterCalls? calls, ITimeProvider clock)
    {
        (Settings, _calls, Clock) = (settings, calls, clock);
        Writes = new WriteQueue(
            settings, changes => CallAsync($"{Service}/Change", () => changes, Outcomes.Parser, settings.Timeout, writes: true));
    }

    /// <summary>Why every call fails, if the settings are wrong.</summary>
    public string Refusal { get; init; } = "";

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
        var wait = request.Waits ? ActorCalls.LongestWait : default;
        return CallAsync($"{Service}/Read", () => request, PageReply.Parser, Settings.Timeout, wait);
    }

    public Task<SnapshotReply> ReadSnapshotAsync(string id, SnapshotBounds bounds, int part)
    {
        var request = new SnapshotRequest { Store = Settings.Store, Id = SurrogateCheck.Checked(id), Bounds = bounds, Part = part };
        return CallAsync($"{Service}/ReadSnapshot", () => request, SnapshotReply.Parser, Settings.Timeout);
    }

    /// <returns>The reply, and the moment before the attempt that got it.</returns>
    public async Task<(LeaseReply Reply, Moment AskedAt)> LeaseAsync(LeaseRequest request, TimeSpan limit)
    {
        SurrogateCheck.Checked(request.Name);
        SurrogateCheck.Checked(request.Owner);
        var askedAt = new Moment(Clock);
        request.Store = Settings.Store;
        var reply = await CallAsync($"{Service}/Lease", Stamped, LeaseReply.Parser, limit);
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
            var limit = Settings.Timeout < DeadlineCall.FirstAttemptTimeout ? Settings.Timeout : DeadlineCall.FirstAttemptTimeout;
            await CallAsync($"{Service}/Read", () => new PageRequest { Store = Settings.Store, Ids = true }, PageReply.Parser, limit);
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
        _calls?.Dispose();
    }

    private Task<T> CallAsync<T>(
        string method, Func<IMessage> request, MessageParser<T> parser, TimeSpan limit, TimeSpan wait = default, bool writes = false)
        where T : IMessage<T> => _calls is null
            ? Task.FromException<T>(new ActorClusterException(ErrorCodes.Invalid, Refusal))
            : new DeadlineCall(_calls, writes ? Repetition.Idempotent : Repetition.Read, limit, wait)
                .RunAsync((node, attempt) => node.CallAsync(method, request(), parser, level: null, attempt), Closed);
}
