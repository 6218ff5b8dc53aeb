using System.Diagnostics;
using System.Net.Http.Headers;

namespace ActorCluster.Client.Wire.Routing;

/// <summary>
/// Keeps a <see cref="LeaderTable"/> current. It reads the headers of all responses, and probes endpoints in the background, so no call
/// waits for it. Thread-safe.
/// </summary>
internal sealed class LeaderTracker : DelegatingHandler
{
    /// <summary>A request with this header asks for the other two in its response.</summary>
    public const string AskHeader = "actorcluster-find-leader";

    /// <summary>Identifies the node behind the endpoint.</summary>
    public const string NodeHeader = "actorcluster-node";

    /// <summary>Identifies the leader of the request's space, in the same form.</summary>
    public const string LeaderHeader = "actorcluster-space-leader";

    /// <summary>The table's key for the user's default space, whose name the client does not know.</summary>
    private const string UnnamedSpace = "";

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);

    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly Lock _gate = new();
    private readonly LeaderTable _table;
    private readonly Uri[] _addresses;
    private readonly NodeCalls[] _probed;
    private volatile bool _hasRedirected;

    public LeaderTracker(IReadOnlyList<string> endpoints)
    {
        var http = new HttpMessageInvoker(this, disposeHandler: false);
        _table = new(endpoints.Count);
        _addresses = [.. endpoints.Select(Endpoints.ToUri)];
        _probed = [.. endpoints.Select(endpoint => new NodeCalls(endpoint, http, ProbeTimeout))];
    }

    /// <summary>Whether any call has gone to a leader instead of the current endpoint.</summary>
    public bool HasRedirected => _hasRedirected;

    private TimeSpan Now => Stopwatch.GetElapsedTime(_startedAt);

    public void NoteRedirect() => _hasRedirected = true;

    /// <inheritdoc cref="LeaderTable.EndpointOf"/>
    public int? EndpointOf(string? space)
    {
        lock (_gate)
        {
            return _table.EndpointOf(space ?? UnnamedSpace);
        }
    }

    /// <inheritdoc cref="LeaderTable.Avoid"/>
    public void Avoid(int endpoint)
    {
        lock (_gate)
        {
            _table.Avoid(endpoint, Now);
        }
    }

    /// <inheritdoc cref="LeaderTable.Leave"/>
    public void Leave(string? space)
    {
        lock (_gate)
        {
            _table.Leave(space ?? UnnamedSpace, Now);
        }
    }

    /// <summary>Learns from a response.</summary>
    /// <param name="endpoint">The number of its endpoint.</param>
    /// <param name="space">The space that its request has named; null for none.</param>
    /// <param name="header">Gets one of its headers by name.</param>
    /// <param name="sentAt">The <see cref="Stopwatch"/> timestamp of its request.</param>
    public void Observe(int endpoint, string? space, Func<string, string?> header, long sentAt)
    {
        var sinceStart = Stopwatch.GetElapsedTime(_startedAt, sentAt);
        foreach (var due in Learn(endpoint, space ?? UnnamedSpace, header(NodeHeader), header(LeaderHeader), sinceStart))
        {
            _ = Task.Run(() => ProbeAsync(due), CancellationToken.None);
        }
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // A stream stays at its node, so a client that only subscribes needs no other connection.
        var isStream = request.Headers.NonValidated.Contains("hasleader");
        var address = request.RequestUri!;
        var endpoint = Array.FindIndex(_addresses, listed => listed.Port == address.Port && listed.IdnHost == address.IdnHost);
        return isStream || endpoint < 0 ? base.SendAsync(request, cancellationToken) : AskAsync(endpoint, request, cancellationToken);
    }

    private static string? ValueOf(HttpHeaders headers, string name) =>
        headers.NonValidated.TryGetValues(name, out var value) ? value.ToString() : null;

    private async Task<HttpResponseMessage> AskAsync(int endpoint, HttpRequestMessage request, CancellationToken cancellation)
    {
        request.Headers.TryAddWithoutValidation(AskHeader, "true");
        var space = ValueOf(request.Headers, SpaceHeader.Name);
        var sentAt = Stopwatch.GetTimestamp();
        var response = await base.SendAsync(request, cancellation).ConfigureAwait(false);
        Observe(endpoint, space, name => ValueOf(response.Headers, name), sentAt);
        return response;
    }

    /// <returns>The endpoints to probe.</returns>
    private IReadOnlyList<int> Learn(int endpoint, string space, string? node, string? leader, TimeSpan sentAt)
    {
        lock (_gate)
        {
            if (node is not null)
            {
                _table.LearnNode(endpoint, node, sentAt);
            }

            if (leader is null)
            {
                return [];
            }

            var now = Now;
            _table.LearnLeader(space, leader, sentAt, now);
            return _table.TakeProbes(space, now);
        }
    }

    /// <summary>The response passes through this handler like any other. Without one, the table stays as it is.</summary>
    private async Task ProbeAsync(int endpoint)
    {
        Activity.Current = null; // The probe is no part of the caller's trace.
        try
        {
            await EndpointChoice.ProblemOfAsync(_probed[endpoint], CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception cause) when (cause is ObjectDisposedException or OperationCanceledException)
        {
            // The client was disposed of, and needs no leader any more.
        }
    }
}
