using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Hosting;

/// <summary>
/// Answers a client's FIN with a FIN. Kestrel resets an HTTP/2 connection that ends with open streams, and a watch is always open.
/// </summary>
internal sealed class OrderlyClose(ConnectionContext inner) : ConnectionContext
{
    public override string ConnectionId { get => inner.ConnectionId; set => inner.ConnectionId = value; }

    public override IFeatureCollection Features => inner.Features;

    public override IDictionary<object, object?> Items { get => inner.Items; set => inner.Items = value; }

    public override IDuplexPipe Transport { get => inner.Transport; set => inner.Transport = value; }

    public override CancellationToken ConnectionClosed { get; set; } = inner.ConnectionClosed;

    public override EndPoint? LocalEndPoint { get; set; } = inner.LocalEndPoint;

    public override EndPoint? RemoteEndPoint { get; set; } = inner.RemoteEndPoint;

    public static ConnectionDelegate Under(ConnectionDelegate next) => connection => next(new OrderlyClose(connection));

    /// <summary>The socket transport resets a connection only if it is given a reason.</summary>
    public override void Abort(ConnectionAbortedException abortReason) =>
        inner.Abort(ConnectionClosed.IsCancellationRequested ? null! : abortReason);
}
