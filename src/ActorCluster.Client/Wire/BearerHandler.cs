using System.Net;

namespace ActorCluster.Client.Wire;

/// <summary>Adds an access token to each request. A request whose token is refused did nothing, and is sent again with a new one.</summary>
internal sealed class BearerHandler(HttpMessageHandler inner, AccessTokens tokens) : DelegatingHandler(inner)
{
    private static readonly string Unauthenticated = $"{(int)GrpcStatusCode.Unauthenticated}";

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var token = await tokens.GetAsync(cancellationToken).ConfigureAwait(false);
        var response = await SendWithAsync(token, request, cancellationToken).ConfigureAwait(false);
        if (!IsRefusal(response) || !tokens.TryDiscard(token) || !CanResend(request.Content))
        {
            return response;
        }

        response.Dispose();
        token = await tokens.GetAsync(cancellationToken).ConfigureAwait(false);
        return await SendWithAsync(token, request, cancellationToken).ConfigureAwait(false);
    }

    private static bool IsRefusal(HttpResponseMessage response) => response.StatusCode == HttpStatusCode.Unauthorized
        || (response.Headers.NonValidated.TryGetValues("grpc-status", out var status) && status.ToString() == Unauthenticated);

    private static bool CanResend(HttpContent? content) => content is null or ByteArrayContent or ReadOnlyMemoryContent or PooledFrame;

    private Task<HttpResponseMessage> SendWithAsync(string token, HttpRequestMessage request, CancellationToken cancellation)
    {
        request.Headers.Authorization = new("Bearer", token);
        return base.SendAsync(request, cancellation);
    }
}
