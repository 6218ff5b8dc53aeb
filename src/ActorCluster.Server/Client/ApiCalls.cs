using System.Net;
using System.Text;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Core;

namespace ActorCluster.Server.Client;

/// <summary>Calls of the HTTP interface that answer with JSON.</summary>
internal static class ApiCalls
{
    // An answer wraps what was published in a few levels of its own.
    private static readonly JsonDocumentOptions AnyDepth = new() { MaxDepth = JsonText.MaxDepth + 10 };

    /// <summary>A name as it stands in a path.</summary>
    /// <exception cref="FormatException">It is no name; says why.</exception>
    public static string PathName(string what, string name) => Uri.EscapeDataString(Checked(what, name));

    /// <summary>A name as it stands in a body.</summary>
    /// <exception cref="FormatException">It is no name, or none that a path can hold later.</exception>
    public static string Checked(string what, string name)
    {
        if (Names.Check(what, name) is { } rejection)
        {
            throw new FormatException(rejection.Message);
        }

        return name is "." or ".."
            ? throw new FormatException($"{what} '{name}': an HTTP path cannot hold the names . and ..; choose another one")
            : name;
    }

    /// <summary>Sends and gives the answer's JSON.</summary>
    /// <exception cref="GrpcException">The answer is a failure; its message is the answer's.</exception>
    public static async Task<JsonElement> CallAsync(
        this ClusterClient client, HttpMethod method, string path, string? json, CancellationToken cancellation, GrpcMetadata? metadata = null, byte[]? body = null)
    {
        using var response = await client.SendAsync(method, path, json, cancellation, metadata, body);
        return await ReadAsync(response, cancellation);
    }

    private static async Task<JsonElement> ReadAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        await ThrowUnlessOkAsync(response, cancellation);
        try
        {
            using var document = JsonDocument.Parse(await response.Content.ReadAsStringAsync(cancellation), AnyDepth);
            return document.RootElement.Clone();
        }
        catch (JsonException e)
        {
            throw new GrpcException(GrpcStatusCode.Unknown, $"{PlaceOf(response)} answered something else than JSON; is it a client address of a node? ({JsonText.ProblemOf(e)})");
        }
    }

    /// <summary>The JSON of an answer to a member of a group, which goes on at another node if this one takes no writes.</summary>
    /// <exception cref="HttpRequestException">The leader is lost, or the node is overloaded: the call is worth repeating.</exception>
    /// <exception cref="GrpcException">The answer is another failure.</exception>
    public static async Task<JsonElement> ReadForMemberAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        if (response.StatusCode is HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout or HttpStatusCode.TooManyRequests
            or HttpStatusCode.BadGateway)
        {
            throw new HttpRequestException(
                ErrorOf(await response.Content.ReadAsStringAsync(cancellation)) ?? $"HTTP {(int)response.StatusCode}");
        }

        return await ReadAsync(response, cancellation);
    }

    /// <summary>Lets a good answer pass.</summary>
    /// <exception cref="GrpcException">The answer is a failure; its message is the answer's.</exception>
    public static async Task ThrowUnlessOkAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        if (!response.IsSuccessStatusCode)
        {
            var body = await response.Content.ReadAsStringAsync(cancellation);
            var code = response.StatusCode switch
            {
                HttpStatusCode.BadRequest or HttpStatusCode.RequestEntityTooLarge => GrpcStatusCode.InvalidArgument,
                HttpStatusCode.Unauthorized => GrpcStatusCode.Unauthenticated,
                HttpStatusCode.Forbidden => GrpcStatusCode.PermissionDenied,
                HttpStatusCode.NotFound => GrpcStatusCode.NotFound,
                _ => GrpcStatusCode.Unknown,
            };
            throw new ApiFailureException(code, ErrorOf(body) ?? $"{PlaceOf(response)} answered HTTP {(int)response.StatusCode}")
            {
                MayBeDone = CallFailedException.Of(PlaceOf(response) ?? "", response.StatusCode, Encoding.UTF8.GetBytes(body)).MayBeDone,
            };
        }
    }

    private static string? PlaceOf(HttpResponseMessage response) => response.RequestMessage?.RequestUri?.GetLeftPart(UriPartial.Path);

    private static string? ErrorOf(string body)
    {
        try
        {
            using var document = JsonDocument.Parse(body);
            return document.RootElement.TryGetProperty("error", out var error) ? error.GetString() : null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null; // Not from this interface: a proxy, perhaps.
        }
    }
}
