using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Routing;

/// <summary>The replica that answers a request, and the server at which the request has arrived.</summary>
/// <param name="replica">The default replica, until the router has chosen another.</param>
/// <param name="serverStopping">Canceled when the server begins to stop.</param>
internal sealed class RequestTarget(ServedReplica replica, CancellationToken serverStopping)
{
    public ServedReplica Served => replica;

    /// <summary>Whether the server is an application's, which has mapped the node's routes under a path of its own.</summary>
    public bool IsInApplication { get; init; }

    /// <summary>Whether the server or the replica stops, so that a long request should end and its client should come back.</summary>
    public bool IsStopping => serverStopping.IsCancellationRequested || Served.Stopping.IsCancellationRequested;

    /// <summary>The target of a request that is being answered. A direct gRPC method finds it in its call instead.</summary>
    public static RequestTarget Of(HttpContext context) => context.Features.GetRequiredFeature<RequestTarget>();

    public RequestTarget At(ServedReplica other) => new(other, serverStopping) { IsInApplication = IsInApplication };

    /// <summary>Returns a source that is canceled with <paramref name="other"/>, and once <see cref="IsStopping"/> is true.</summary>
    public CancellationTokenSource LinkToStop(CancellationToken other) =>
        CancellationTokenSource.CreateLinkedTokenSource(other, serverStopping, Served.Stopping);

    /// <summary>A certificate names no user in an application, whose server may trust other authorities than the node.</summary>
    public X509Certificate2? CertificateOf(HttpContext context) =>
        IsInApplication ? null : context.Features.Get<ITlsConnectionFeature>()?.ClientCertificate;
}
