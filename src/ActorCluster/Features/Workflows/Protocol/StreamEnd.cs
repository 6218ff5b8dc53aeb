using ActorCluster.Client.Wire;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Workflows.Protocol;

/// <summary>
/// Tells how a worker's stream has ended. The protocol has no goodbye: a worker that stops gracefully resets its stream, finishes its
/// activities, and then closes its connection. A worker that dies only loses the connection.
/// </summary>
internal sealed class StreamEnd(ServerCallContext call)
{
    private readonly HttpContext _http = call.GetHttpContext();

    private readonly CancellationToken _connectionClosed =
        call.GetHttpContext().Features.Get<IConnectionLifetimeFeature>()?.ConnectionClosed ?? default;

    /// <summary>Call it once the stream has ended.</summary>
    public WorkerSession.Ending Judge() => !call.CancellationToken.IsCancellationRequested ? new(IsOrderly: true, IsByNode: true)
        : !_http.Request.Headers.ContainsKey(WorkerProtocol.ReportsHeader) && WasReset() ? new(IsOrderly: true) { Gone = _connectionClosed }
        : new(IsOrderly: false);

    /// <summary>Kestrel gives the reason of an abort only to a reader of the request. For a lost connection, it has an inner one.</summary>
    private bool WasReset()
    {
        try
        {
            _http.Request.BodyReader.TryRead(out _);
            return false;
        }
        catch (Exception reason) when (reason is IOException or OperationCanceledException or InvalidOperationException)
        {
            return reason.GetType() == typeof(IOException) && reason.InnerException is null;
        }
    }
}
