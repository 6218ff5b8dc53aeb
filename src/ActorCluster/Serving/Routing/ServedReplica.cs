using System.Collections.Concurrent;
using ActorCluster.Access;
using ActorCluster.Grpc;
using Akka.Event;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Routing;

/// <summary>A replica as the pipeline sees it: its handlers, its limits, and the end of its requests when it stops. Thread-safe.</summary>
internal sealed class ServedReplica
{
    private const int OverheadBytes = 64 * 1024;

    private static readonly TimeSpan StreamsEndWithin = TimeSpan.FromSeconds(1);

    private readonly LogScope _scope;
    private readonly Builder _build;
    private readonly ConcurrentDictionary<object, object> _made = new(ReferenceEqualityComparer.Instance);
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _stopped = new();

    public ServedReplica(
        AccessGate gate, NodeView view, LogScope scope, NodeMetrics metrics, Uploads uploads, int maxCommandBytes, Builder build)
    {
        Gate = gate;
        View = view;
        Metrics = metrics;
        Uploads = uploads;
        MaxCommandBytes = maxCommandBytes;
        _scope = scope;
        _build = build;
        EndRequestsAsync().Observe("the ending of requests", scope.Log);
    }

    /// <summary>Calls a declaration's factory with the replica.</summary>
    public delegate object Builder(Func<Replica, object> create);

    public AccessGate Gate { get; }

    public NodeView View { get; }

    public bool IsDefault => _scope.Space is null;

    public NodeMetrics Metrics { get; }

    public ILoggingAdapter Log => _scope.System.Log;

    public Uploads Uploads { get; }

    public int MaxCommandBytes { get; }

    /// <summary>The limit for a request: the largest command, and room for what surrounds it.</summary>
    public int MaxBodyBytes => MaxCommandBytes + OverheadBytes;

    /// <summary>Tells long requests that a space's replica has stopped. They end with a status after which clients come back.</summary>
    public CancellationToken Stopping => _stopping.Token;

    /// <summary>Aborts the requests that are left.</summary>
    public CancellationToken Stopped => _stopped.Token;

    /// <summary>Returns the one instance that <paramref name="create"/> makes for this replica.</summary>
    public T Get<T>(Func<Replica, T> create) where T : class =>
        (T)_made.GetOrAdd(create, static (create, build) => build((Func<Replica, object>)create), _build);

    public RequestDelegate HandlerOf(HttpRoute route) => Get(route.Bind);

    /// <summary>Null unless the method is a direct one.</summary>
    public GrpcMethod? HandlerOf(GrpcRoute method) => method.Direct is { } bind ? Get(bind) : null;

    public object InstanceOf(GrpcService service) => Get(service.Create);

    private async Task EndRequestsAsync()
    {
        await _scope.WhenStopped.ConfigureAwait(false);
        if (IsDefault)
        {
            await _stopped.CancelAsync().ConfigureAwait(false);
            return;
        }

        _stopped.CancelAfter(StreamsEndWithin);
        await _stopping.CancelAsync().ConfigureAwait(false);
    }
}
