using System.Net;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Client;
using Stopwatch = System.Diagnostics.Stopwatch;

namespace ActorCluster.Server.Cli;

/// <summary>Sends the requests of <c>subscribe</c>, and decides after which failures it goes on.</summary>
internal sealed class Reconnection(ClusterClient client)
{
    private const int MaxCausesTold = 3;

    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>What was printed since the connection was lost.</summary>
    private readonly HashSet<string> _causes = [];
    private bool _wasConnected;
    private bool _wasRefused;
    private long? _lostAt;

    /// <summary>After a failure a request does not wait: the time for repetitions would pass at a node that is well.</summary>
    public int LongestWaitMs => _lostAt is null ? client.LongestWaitMs : 0;

    public async Task<HttpResponseMessage> SendAsync(
        HttpMethod method, string path, string? json, CancellationToken cancellation, GrpcMetadata? metadata = null)
    {
        _wasRefused = false;
        var response = await client.SendAsync(method, path, json, cancellation, metadata);
        _wasRefused = !response.IsSuccessStatusCode;
        if (!_wasRefused)
        {
            (_wasConnected, _lostAt) = (true, null);
        }
        else if (_lostAt is not null && response.Content.Headers.ContentType?.MediaType?.EndsWith("json", StringComparison.Ordinal) == true
            && response.StatusCode is HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout or HttpStatusCode.TooManyRequests)
        {
            // The node lives, and waits for a leader or for room. A proxy without its node answers no JSON.
            _lostAt = Stopwatch.GetTimestamp();
        }

        return response;
    }

    /// <summary>If no node can be reached any more, the only one may be restarting: it gets some time for that.</summary>
    public bool GoesOnAfter(Exception failure)
    {
        var isLost = failure is IOException or HttpRequestException;
        return (isLost || failure is UnreachableException or GrpcException { Code: GrpcStatusCode.DeadlineExceeded })
            && (_lostAt is { } lost
                ? Stopwatch.GetElapsedTime(lost) < client.RetryFor
                : isLost || _wasConnected || (_wasRefused && client.Channels.Count > 1));
    }

    public void MoveOn() => client.MoveOn();

    public async Task MoveOnAsync(string cause, CancellationToken cancellation)
    {
        client.MoveOn();
        if (_lostAt is null)
        {
            _lostAt = Stopwatch.GetTimestamp();
            _causes.Clear();
        }

        if ((_causes.Count == 0 || (_wasRefused && _causes.Count < MaxCausesTold)) && _causes.Add(cause))
        {
            await Stdio.Error.WriteLineAsync($"connection lost ({cause}); going on");
        }

        await Task.Delay(Pause, cancellation);
    }

    /// <summary>Goes on at the next node if an empty answer says that this one knows no leader.</summary>
    public async Task LeaveIfCutOffAsync(JsonElement answer, CancellationToken cancellation)
    {
        if (answer.TryGetProperty("noLeader", out _))
        {
            await MoveOnAsync("the node knows no leader", cancellation);
            _lostAt = null; // The node has answered, so the next request may wait.
        }
    }
}
