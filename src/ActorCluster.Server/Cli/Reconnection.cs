using ActorCluster.Client.Wire;
using ActorCluster.Server.Client;
using Stopwatch = System.Diagnostics.Stopwatch;

namespace ActorCluster.Server.Cli;

/// <summary>Sends the requests of <c>subscribe</c>, and decides after which failures it goes on.</summary>
internal sealed class Reconnection(ClusterClient client)
{
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private bool _wasConnected;
    private long? _lostAt;

    public int LongestWaitMs => client.LongestWaitMs;

    public async Task<HttpResponseMessage> SendAsync(
        HttpMethod method, string path, string? json, CancellationToken cancellation, GrpcMetadata? metadata = null)
    {
        var response = await client.SendAsync(method, path, json, cancellation, metadata);
        if (response.IsSuccessStatusCode)
        {
            (_wasConnected, _lostAt) = (true, null);
        }
        else if (_lostAt is not null && response.StatusCode == System.Net.HttpStatusCode.ServiceUnavailable)
        {
            // The node lives and waits for a leader.
            _lostAt = Stopwatch.GetTimestamp();
        }

        return response;
    }

    /// <summary>If no node can be reached any more, the only one may be restarting: it gets some time for that.</summary>
    public bool GoesOnAfter(Exception failure) => failure is IOException or HttpRequestException
        || (failure is UnreachableException or GrpcException { Code: GrpcStatusCode.DeadlineExceeded }
            && (_lostAt is { } lost ? Stopwatch.GetElapsedTime(lost) < client.RetryFor : _wasConnected));

    public void MoveOn() => client.MoveOn();

    public async Task MoveOnAsync(string cause, CancellationToken cancellation)
    {
        client.MoveOn();
        if (_lostAt is null)
        {
            _lostAt = Stopwatch.GetTimestamp();
            await Console.Error.WriteLineAsync($"connection lost ({cause}); going on");
        }

        await Task.Delay(Pause, cancellation);
    }
}
