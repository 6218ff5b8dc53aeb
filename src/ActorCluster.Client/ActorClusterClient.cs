using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <summary>
/// A cluster, for programs that run no node. One object serves all threads of a program; make it once.
/// </summary>
public sealed class ActorClusterClient : IAsyncDisposable, IDisposable
{
    private readonly ClusterCalls _calls;

    /// <summary>Connects with the first call.</summary>
    /// <param name="endpoints">The client addresses of the nodes, comma-separated, such as 127.0.0.1:2379.</param>
    /// <param name="retryFor">How long a call is repeated after its first failure, if repeating is safe; null: 10 seconds.</param>
    /// <exception cref="FormatException">An endpoint is no address.</exception>
    public ActorClusterClient(string endpoints, TimeSpan? retryFor = null)
        : this(new ActorClusterClientOptions { Endpoints = endpoints, RetryFor = retryFor })
    {
    }

    /// <summary>Connects with the first call, with TLS or as a user.</summary>
    /// <exception cref="FormatException">An endpoint is no address, a PEM file is wrong, or a user has no password.</exception>
    public ActorClusterClient(ActorClusterClientOptions options)
    {
        var retryFor = options.RetryFor == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : options.RetryFor ?? TimeSpan.FromSeconds(10);
        _calls = new ClusterCalls(Endpoints.Parse(options.Endpoints), retryFor, options.ToCredentials());
        Keys = new KeysClient(_calls);
        Leases = new LeasesClient(_calls);
        Locks = new LocksClient(_calls);
        Topics = new TopicsClient(_calls);
        Sagas = new SagasClient(_calls);
        Registers = new RegistersClient(_calls);
        ReadModels = new ReadModelsClient(_calls);
        Shared = new SharedClient(_calls);
    }

    /// <summary>Keys and values.</summary>
    public KeysClient Keys { get; }

    /// <summary>Keys that disappear when their owner does.</summary>
    public LeasesClient Leases { get; }

    /// <summary>Locks across processes.</summary>
    public LocksClient Locks { get; }

    /// <summary>Events and consumer groups.</summary>
    public TopicsClient Topics { get; }

    /// <summary>Sagas.</summary>
    public SagasClient Sagas { get; }

    /// <summary>Single keys without a leader.</summary>
    public RegistersClient Registers { get; }

    /// <summary>Counters, flags, sets and maps that a node reads and writes also if it is cut off from the others.</summary>
    public SharedClient Shared { get; }

    /// <summary>Queries with parameters, and the control of read models.</summary>
    public ReadModelsClient ReadModels { get; }

    /// <summary>Queries the read models, which are SQL tables of events.</summary>
    /// <param name="sql">One SELECT.</param>
    /// <param name="level">How fresh the answer must be; null: linearizable.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ActorClusterException">The query is wrong, or no node can answer it.</exception>
    public Task<QueryTable> QueryAsync(string sql, ReadLevel? level = null, CancellationToken cancellationToken = default) =>
        ReadModels.QueryAsync(sql, level: level, cancellationToken: cancellationToken);

    /// <summary>Ends all calls and streams.</summary>
    public void Dispose() => _calls.Dispose();

    /// <inheritdoc cref="Dispose" />
    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }
}
