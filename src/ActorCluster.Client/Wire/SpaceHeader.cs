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

    /// <inheritdoc cref="ClusterCalls.RequiredLogId"/>
    public ulong RequiredLogId { get; init; }

    public string? Space => space;

    public IEnumerable<(string Name, string Value)> Headers()
    {
        if (space is not null)
        {
            yield return (Name, space);
        }

        if (Required is not null || Binding is not null)
        {
            yield return (Incarnation.Header, Required?.ToString() ?? Incarnation.Any);
        }

        if (RequiredLogId != 0)
        {
            yield return (FollowedCluster.Header, $"{RequiredLogId:x16}");
        }
    }

    /// <summary>Reads the headers of a successful response.</summary>
    /// <exception cref="CallFailedException">Another space has responded.</exception>
    public void Confirm(Uri? node, Func<string, string?> header)
    {
        if (space is not (null or SpaceScope.Default) && header(Name) is null)
        {
            throw new CallFailedException(
                ErrorCodes.Invalid,
                $"{node?.Authority} has answered from the default space instead of '{space}': a proxy drops the header {Name}");
        }

        if (Binding is { Incarnation: null } && header(Incarnation.Header) is { } value)
        {
            Binding.Learn(Incarnation.Parse(value));
        }
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        foreach (var (name, value) in Headers())
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        var response = await inner.SendAsync(request, cancellationToken).ConfigureAwait(false);
        try
        {
            if (response.IsSuccessStatusCode && !response.Headers.Contains("grpc-status"))
            {
                Confirm(request.RequestUri, name => response.Headers.NonValidated.TryGetValues(name, out var value) ? $"{value}" : null);
            }
        }
        catch
        {
            response.Dispose();
            throw;
        }

        return response;
    }
}
