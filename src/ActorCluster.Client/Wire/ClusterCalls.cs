using System.Net.Sockets;
using System.Text.Json;
using Google.Protobuf;

namespace ActorCluster.Client.Wire;

/// <summary>Calls to a cluster: they go to one endpoint as long as it answers, then to the next.</summary>
internal sealed class ClusterCalls : IEndpointTurns<NodeCalls>, IDisposable
{
    private static readonly TimeSpan DefaultRetryFor = TimeSpan.FromSeconds(10);

    private readonly HttpMessageInvoker _http;
    private readonly OpenConnections? _connections;
    private readonly NodeCalls[] _nodes;
    private int _turn;

    public ClusterCalls(
        IReadOnlyList<string> endpoints, TimeSpan retryFor, Credentials credentials, Func<Socket>? open = null, TimeSpan? limit = null)
    {
        var handler = Patience.Watch(GrpcClient.HandlerOf(open));
        handler.EnableMultipleHttp2Connections = true; // A node limits the streams on each.
        _connections = new OpenConnections(handler);
        _http = new HttpMessageInvoker(credentials.Apply(handler));
        SilentEndpoints.Watch(handler);
        _nodes = [.. endpoints.Select(endpoint => new NodeCalls(endpoint, _http, limit))];
        RetryFor = retryFor;
    }

    /// <summary>Calls to a node in this process, which <paramref name="transport"/> delivers without a connection.</summary>
    public ClusterCalls(HttpMessageHandler transport, TimeSpan retryFor)
    {
        _http = new HttpMessageInvoker(transport);
        _nodes = [new NodeCalls("http://in-process", _http, answersWithin: null)];
        RetryFor = retryFor;
    }

    /// <summary>How long a call is repeated after its first failure.</summary>
    public TimeSpan RetryFor { get; }

    /// <summary>Converts the application's values.</summary>
    public ValueSerializer Values { get; init; } = ValueSerializer.Default;

    /// <summary>How many endpoints there are.</summary>
    public int Count => _nodes.Length;

    /// <summary>Counts up each time that calls move on to the next endpoint.</summary>
    public int Turn => Volatile.Read(ref _turn);

    /// <summary>The <see cref="RetryFor"/> for an application's option, which may be missing or infinite.</summary>
    public static TimeSpan RetryTime(TimeSpan? asked) => asked == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : asked ?? DefaultRetryFor;

    /// <summary>The endpoint whose turn it is.</summary>
    public NodeCalls NodeAt(int turn) => _nodes[turn % _nodes.Length];

    /// <summary>Has calls go to the next endpoint, unless another call has seen to that.</summary>
    public void MoveOn(int from) => Interlocked.CompareExchange(ref _turn, (from + 1) & int.MaxValue, from);

    /// <summary>Calls a method of etcd's interface, for example "/etcdserverpb.KV/Put".</summary>
    /// <exception cref="ActorClusterException">It has failed.</exception>
    public Task<TResponse> CallAsync<TResponse>(
        string method,
        IMessage request,
        MessageParser<TResponse> parser,
        Repetition repetition,
        CancellationToken cancellation,
        ReadLevel? level = null)
        where TResponse : IMessage<TResponse> =>
        new Attempts(this, repetition).RunAsync(node => node.CallAsync(method, request, parser, level, cancellation), cancellation);

    /// <summary>Sends an HTTP request and reads the answer, which is JSON.</summary>
    /// <exception cref="ActorClusterException">It has failed.</exception>
    public Task<JsonElement> SendAsync(ApiRequest request, Repetition repetition, CancellationToken cancellation) =>
        new Attempts(this, repetition).RunAsync(node => node.SendAsync(request, cancellation), cancellation);

    public void Dispose()
    {
        _http.Dispose();
        _connections?.Dispose();
    }
}
