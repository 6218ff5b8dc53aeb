using ActorCluster.Client.Values;

namespace ActorCluster.Client.Wire;

/// <summary>Sends all requests to one space. It shares the connections of another invoker, and does not dispose of them.</summary>
/// <param name="inner">The connections.</param>
/// <param name="space">Null for the user's default space.</param>
internal sealed class SpaceHeader(HttpMessageInvoker inner, string? space) : HttpMessageHandler
{
    /// <summary>Selects a space in a request. A node repeats it in the response.</summary>
    public const string Name = "actorcluster-space";

    /// <summary>The incarnation that the requests need; null for any.</summary>
    public Incarnation? Required { get; init; }

    /// <summary>Learns which incarnation has responded.</summary>
    public SpaceBinding? Binding { get; init; }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (space is not null)
        {
            request.Headers.TryAddWithoutValidation(Name, space);
        }

        if (Required is not null || Binding is not null)
        {
            request.Headers.TryAddWithoutValidation(Incarnation.Header, Required?.ToString() ?? Incarnation.Any);
        }

        var response = await inner.SendAsync(request, cancellationToken).ConfigureAwait(false);
        var isSuccess = response.IsSuccessStatusCode && !response.Headers.Contains("grpc-status");
        if (isSuccess && space is not (null or SpaceScope.Default) && !response.Headers.Contains(Name))
        {
            response.Dispose();
            throw new CallFailedException(
                ErrorCodes.Invalid,
                $"{request.RequestUri?.Authority} has answered from the default space instead of '{space}': "
                + $"it runs an earlier release, or a proxy drops the header {Name}");
        }

        if (isSuccess && Binding is { Incarnation: null } && response.Headers.NonValidated.TryGetValues(Incarnation.Header, out var value))
        {
            Binding.Learn(Incarnation.Parse(value.ToString()));
        }

        return response;
    }
}
