using System.Net.Sockets;
using System.Text.Json;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire.Batching;
using ActorCluster.Client.Wire.Routing;
using Google.Protobuf;

namespace ActorCluster.Client.Wire;

/// <summary>
/// Calls to a cluster: they go to their space's leader if its endpoint is known. Otherwise they go to the current endpoint as long as that
/// answers, then to the next. A copy made by <c>with</c> has other rules for its <see cref="Attempts"/>, and shares the connections, the
/// known leaders and the current endpoint. Disposing of one ends all.
/// </summary>
internal sealed record ClusterCalls : IDisposable
{
    private static readonly TimeSpan DefaultRetryFor = TimeSpan.FromSeconds(10);

    private static readonly SpaceBinding OfDefaultSpace = new(space: null);

    private const int HandshakeMarginMs = 200;

    private readonly bool _mayHaveDefaultSpace;
    private readonly HttpMessageInvoker? _inProcess;
    private readonly Lazy<(HttpMessageInvoker Http, OpenConnections Connections)> _network;

    public ClusterCalls(
        IReadOnlyList<string> endpoints, TimeSpan retryFor, Credentials credentials, Func<Socket>? open = null, TimeSpan? limit = null,
        bool followsLeaders = false, TimeProvider? clock = null)
        : this(endpoints, GrpcClient.HandlerOf(open), credentials, limit, followsLeaders, clock, new()) => RetryFor = retryFor;

    /// <summary>Calls to a node in this process, which <paramref name="transport"/> delivers without a connection.</summary>
    /// <param name="transport">The way to that node.</param>
    /// <param name="retryFor">See <see cref="RetryFor"/>.</param>
    /// <param name="forOtherMembers">The credentials of <see cref="OnceAt"/>; null for none.</param>
    public ClusterCalls(HttpMessageHandler transport, TimeSpan retryFor, Func<Credentials>? forOtherMembers = null)
    {
        _inProcess = new HttpMessageInvoker(transport);
        _network = new(() => Connect(GrpcClient.HandlerOf(null), forOtherMembers?.Invoke() ?? Credentials.None));
        Nodes = [new NodeCalls("http://in-process", _inProcess, answersWithin: null) { Embedded = transport as IEmbeddedNode }];
        RetryFor = retryFor;
    }

    private ClusterCalls(
        IReadOnlyList<string> endpoints, SocketsHttpHandler handler, Credentials credentials, TimeSpan? timeout, bool followsLeaders,
        TimeProvider? clock = null, AncestryTracker? ancestry = null)
    {
        Ancestry = ancestry;
        Clock = clock ?? TimeProvider.System;
        Leaders = followsLeaders && endpoints.Count > 1 ? new LeaderTracker(endpoints) : null;
        _network = new(Connect(handler, credentials, Leaders, ancestry));
        var http = _network.Value.Http;
        Nodes = [.. endpoints.Select((endpoint, index) => new NodeCalls(endpoint, http, timeout)
        {
            Batching = new CallStreams(endpoint, http).Begin,
            Slots = new(endpoint, Clock),
            OnBatchedResponse = (space, response, sentAt) => Leaders?.Observe(index, space, response.Header, sentAt),
        })];
        Timeout = timeout;
        _mayHaveDefaultSpace = credentials.MayNameUser;
    }

    /// <summary>How long a call is repeated after its first failure.</summary>
    public TimeSpan RetryFor { get; init; }

    /// <summary>An attempt whose response has not begun after this time has failed; null: it waits while the endpoint lives.</summary>
    public TimeSpan? Timeout { get; private init; }

    /// <summary>Whether <see cref="RetryFor"/> counts only while no node answers, and timeouts at all endpoints end no call.</summary>
    public bool WaitsForLeader { get; init; }

    /// <summary>The failures that end the very first attempt's call at once, because they suggest a wrong address.</summary>
    public Func<CallFailedException, bool>? IsFatalAtStart { get; init; }

    /// <summary>Is told of each failure after which a call goes on, and whether that is the call's first one.</summary>
    public Action<CallFailedException, bool>? OnRetry { get; init; }

    /// <summary>Is given each HTTP call, for a caller that wants the response behind a typed result.</summary>
    public Action<Task<JsonElement>>? OnSend { get; init; }

    /// <summary>Replace the headers of HTTP requests that name no level; null: they keep their own.</summary>
    public IReadOnlyList<(string Name, string Value)>? Headers { get; init; }

    /// <summary>The operator's reason, which each HTTP request but a GET gives to the audit trail; null for none.</summary>
    public string? Reason { get; init; }

    public EndpointChoice Choice { get; private init; } = new(probed: []);

    public bool IsInProcess => _inProcess is not null;

    /// <summary>Converts the application's values.</summary>
    public ValueSerializer Values { get; init; } = ValueSerializer.Default;

    /// <summary>The time by which the cluster ends holds and leases. Only a test host replaces it.</summary>
    public TimeProvider Time => Skipping ?? TimeProvider.System;

    /// <inheritdoc cref="SkippingTime.ForPollingIn"/>
    public TimeProvider PollingTime => SkippingTime.ForPollingIn(Time);

    /// <summary>A test host's clock; null in any other host.</summary>
    public SkippingTime? Skipping { get; init; }

    /// <summary>Null outside a test's fault mode.</summary>
    public FaultInjector? Faults { get; init; }

    /// <summary>Measures how long a response or a decision takes. Unlike <see cref="Time"/>, it does not skip in a test host.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    public ClientState State { get; } = new();

    public WriteGate Gate { get; } = new();

    /// <summary>How many endpoints there are.</summary>
    public int Count => Nodes.Length;

    /// <summary>Where the next attempt goes, for <see cref="NodeAt"/> and <see cref="MoveOn"/>.</summary>
    public int Cursor => PreferLeader(Choice.Cursor);

    /// <summary>Null if these calls never look for leaders.</summary>
    public LeaderTracker? Leaders { get; private init; }

    /// <summary>Null for a node in this process, and for a short job.</summary>
    public AncestryTracker? Ancestry { get; }

    /// <summary>The space that requests name outside a <see cref="SpaceScope"/>; null for none.</summary>
    public string? OwnSpace { get; private init; }

    /// <summary>Whether requests go to the space of the caller's <see cref="SpaceScope"/>.</summary>
    public bool FollowsScope { get; init; }

    /// <summary>The space that a request names now; null for none.</summary>
    /// <exception cref="MissingScopeException">The <see cref="Guard"/> refuses the caller.</exception>
    public string? Space
    {
        get
        {
            if (RefusesTenants)
            {
                Guard.CheckBesideSpaces();
            }

            if (!FollowsScope)
            {
                return OwnSpace;
            }

            Guard.Check();
            return SpaceScope.Current ?? OwnSpace;
        }
    }

    public ScopeGuard Guard { get; init; } = new();

    /// <summary>Whether the calls reach data that is in no space, for a caller who has not said so.</summary>
    public bool RefusesTenants { get; init; }

    /// <summary>The tenant that requests need while they have no <see cref="Binding"/>; null for any.</summary>
    public Incarnation? Tenant { get; init; }

    /// <summary>The binding of these calls, or else of the caller's work if that began in this space.</summary>
    public SpaceBinding? Binding => OwnBinding ?? SpaceScope.WorkIn(Space);

    /// <summary>The incarnation that a request needs now; null for any.</summary>
    public Incarnation? Required => Binding?.Incarnation ?? Tenant;

    /// <summary>The log from which a stream was loaded. A node with another log refuses publishes and commits. 0 for any.</summary>
    public ulong RequiredLogId { get; init; }

    /// <summary>Marks a value that was read through a result of <see cref="Bound"/>.</summary>
    public Attached<SpaceBinding> Origin => new(Binding ?? OfDefaultSpace);

    /// <summary>Whether requests now go to the default space, which has no incarnations, without naming it.</summary>
    public bool IsSurelyDefault => Space is null && !_mayHaveDefaultSpace;

    private SpaceBinding? OwnBinding { get; init; }

    private NodeCalls[] Nodes { get; init; }

    private bool IgnoresLeaders { get; init; }

    private int? LeaderEndpoint => IgnoresLeaders ? null : Leaders?.EndpointOf(Space);

    /// <summary>
    /// Calls for a short job, which cannot learn from earlier failures. Each goes to an endpoint that has just shown a sign of life, and
    /// is not repeated.
    /// </summary>
    public static ClusterCalls Probing(IReadOnlyList<string> endpoints, Credentials? credentials = null, TimeSpan? timeout = null)
    {
        var handler = GrpcClient.HandlerOf(open: null);
        if (credentials?.HasTls == true || endpoints.Any(endpoint => endpoint.StartsWith("https:", StringComparison.OrdinalIgnoreCase)))
        {
            // The kernel accepts a plain connection for a busy node, but a handshake waits for the node itself. The limit ends a little
            // before that of the request, so that the failure says that nothing was sent.
            var limitMs = (timeout ?? DefaultRetryFor).TotalMilliseconds - HandshakeMarginMs;
            handler.ConnectTimeout = TimeSpan.FromMilliseconds(Math.Max(limitMs, handler.ConnectTimeout.TotalMilliseconds));
        }

        var calls = new ClusterCalls(endpoints, handler, credentials ?? Credentials.None, timeout, followsLeaders: false);
        return calls with { Choice = new EndpointChoice(calls.Nodes) };
    }

    /// <summary>The <see cref="RetryFor"/> for an application's option, which may be missing or infinite.</summary>
    public static TimeSpan RetryTime(TimeSpan? asked) =>
        asked == System.Threading.Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : asked ?? DefaultRetryFor;

    /// <summary>A copy whose calls are repeated for as long as the <see cref="Timeout"/>, or for the default time.</summary>
    public ClusterCalls WithRetries() => this with { RetryFor = Timeout ?? DefaultRetryFor };

    public ClusterCalls WithTimeout(TimeSpan? timeout) =>
        this with { Timeout = timeout, Nodes = [.. Nodes.Select(node => node.WithTimeout(timeout))] };

    /// <summary>A copy whose calls go to one endpoint, which may be any, and are not repeated.</summary>
    public ClusterCalls OnceAt(string endpoint) => this with
    {
        OwnSpace = Space,
        FollowsScope = false,
        RetryFor = TimeSpan.Zero,
        Choice = new(probed: []),
        Leaders = null,
        Nodes = [new NodeCalls(endpoint, _network.Value.Http, Timeout)],
    };

    /// <summary>A copy whose calls go to a space; with null, to the user's default space.</summary>
    /// <exception cref="FormatException">No space can have this name.</exception>
    public ClusterCalls InSpace(string? space)
    {
        if (space == OwnSpace)
        {
            return FollowsScope ? this with { FollowsScope = false } : this;
        }

        var name = space is null ? null : SpaceScope.Checked(space);
        return this with { OwnSpace = name, FollowsScope = false, OwnBinding = null, Tenant = null };
    }

    /// <summary>A copy that stays in the current space, for an object that may outlive the caller's scope.</summary>
    public ClusterCalls Pinned() => Binding is { } binding ? BoundTo(binding) : InSpace(Space);

    /// <summary>Like <see cref="Pinned"/>, and all its requests need the incarnation that the first one reaches.</summary>
    public ClusterCalls Bound() => IsSurelyDefault ? Pinned() : BoundTo(Binding ?? new(Space));

    public ClusterCalls BoundTo(SpaceBinding binding) => InSpace(binding.Space) with { OwnBinding = binding };

    /// <summary>A copy that moves between the endpoints without moving the other calls.</summary>
    public ClusterCalls WithOwnChoice() => this with { Choice = new(probed: []), Leaders = null };

    /// <summary>A copy whose calls go to the current endpoint, whichever node leads.</summary>
    public ClusterCalls WithoutLeaders() => Leaders is null ? this : this with { IgnoresLeaders = true };

    /// <summary>
    /// The calls for a read. One that needs no leader stays at the current endpoint, which may be the nearest. But that node may lack what
    /// the client has written or seen at a leader, so then the read follows the other calls, unless it names the revision that it needs.
    /// </summary>
    public ClusterCalls For(ReadLevel? level)
    {
        if (level is null || level.NeedsLeader)
        {
            return this;
        }

        return Leaders is { HasRedirected: true } && !level.HasRevision ? this : WithoutLeaders();
    }

    /// <summary>Replaces the cursor with the number of the leader's endpoint, if that is another one.</summary>
    public int PreferLeader(int cursor)
    {
        if (LeaderEndpoint is not { } leader || leader == cursor % Count)
        {
            return cursor;
        }

        Leaders?.NoteRedirect();
        return leader;
    }

    /// <summary>How long a request may wait at its node for news, so that it is answered within the <see cref="Timeout"/>.</summary>
    public int WaitMs(TimeSpan longest) => (int)Math.Min(longest.TotalMilliseconds, (Timeout / 2 ?? longest).TotalMilliseconds);

    /// <summary>The endpoint at a cursor.</summary>
    public NodeCalls NodeAt(int cursor)
    {
        var node = Nodes[cursor % Nodes.Length];
        return Space is null && OwnBinding is null && RequiredLogId == 0 ? node : node.InSpace(Space, Required, Binding, RequiredLogId);
    }

    /// <summary>Leaves the endpoint of a failed attempt: the leader's for the current one, the current one for the next.</summary>
    /// <param name="from">The attempt's cursor.</param>
    /// <param name="hasResponded">Whether the node itself has reported the failure.</param>
    public void MoveOn(int from, bool hasResponded = false)
    {
        // Every node refuses the calls of a space without a majority. That must not keep other spaces from their leaders.
        if (LeaderEndpoint == from % Count)
        {
            Leaders?.Leave(Space);
        }
        else if (!hasResponded)
        {
            Leaders?.Avoid(from % Count);
        }

        Choice.MoveOn(from);
    }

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
        new Attempts(For(level), repetition) { Call = method }
            .RunAsync(node => node.CallAsync(method, request, parser, level, cancellation), cancellation);

    /// <summary>Sends an HTTP request and reads the answer, which is JSON.</summary>
    /// <exception cref="ActorClusterException">It has failed.</exception>
    public Task<JsonElement> SendAsync(ApiRequest request, Repetition repetition, CancellationToken cancellation) =>
        SendAsync(request, new Attempts(For(request.Level), repetition) { Call = request.Path }, cancellation);

    /// <inheritdoc cref="SendAsync(ApiRequest, Repetition, CancellationToken)"/>
    public Task<JsonElement> SendAsync(ApiRequest request, Attempts attempts, CancellationToken cancellation)
    {
        var sent = Headers is null ? request : request with { Headers = Headers };
        if (Reason is not null && sent.Method != HttpMethod.Get)
        {
            sent = sent with { Path = $"{sent.Path}{(sent.Path.Contains('?') ? '&' : '?')}reason={Uri.EscapeDataString(Reason)}" };
        }

        var sending = attempts.RunAsync(node => node.SendAsync(sent, cancellation), cancellation);
        OnSend?.Invoke(sending);
        return sending;
    }

    public void Dispose()
    {
        _inProcess?.Dispose();
        if (_network.IsValueCreated)
        {
            _network.Value.Http.Dispose();
            _network.Value.Connections.Dispose();
        }
    }

    private static (HttpMessageInvoker, OpenConnections) Connect(
        SocketsHttpHandler handler, Credentials credentials, LeaderTracker? leaders = null, AncestryTracker? ancestry = null)
    {
        Patience.Watch(handler);
        handler.EnableMultipleHttp2Connections = true; // A node limits the streams on each.
        var connections = new OpenConnections(handler);
        var secured = credentials.Apply(handler);
        ancestry?.InnerHandler = secured;
        leaders?.InnerHandler = ancestry ?? secured;
        var http = new HttpMessageInvoker(leaders ?? ancestry ?? secured);
        SilentEndpoints.Watch(handler);
        return (http, connections);
    }
}
