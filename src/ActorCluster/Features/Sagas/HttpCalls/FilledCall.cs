using System.Net;
using System.Net.Mime;
using System.Text;
using ActorCluster.Client.Wire;
using ActorCluster.Core;

namespace ActorCluster.Sagas.HttpCalls;

/// <summary>A call whose placeholders are filled.</summary>
internal sealed record FilledCall(
    HttpMethod Method,
    Uri Url,
    string? Body,
    IReadOnlyList<(string Name, string Value)> Headers,
    string IdempotencyKey,
    TraceContext? Trace)
{
    private static readonly string[] s_secrets = ["Authorization", "Cookie", "Proxy-Authorization"];

    public IReadOnlyList<UsedSecret> Secrets { get; init; } = [];

    public string Hide(string text) => SagaSecrets.Hide(text, Secrets);

    /// <summary>Moves <c>user:password@</c> out of the URL, which errors quote, into a login, unless the headers have one.</summary>
    public FilledCall WithUserInHeader()
    {
        if (Url.UserInfo is not { Length: > 0 } user)
        {
            return this;
        }

        var login = Encoding.UTF8.GetBytes(Uri.UnescapeDataString(user.Contains(':') ? user : user + ":"));
        var hasLogin = Headers.Any(header => header.Name.Equals("Authorization", StringComparison.OrdinalIgnoreCase));
        return this with
        {
            Url = new Uri(Url.GetComponents(UriComponents.HttpRequestUrl, UriFormat.UriEscaped)),
            Headers = hasLogin ? Headers : [.. Headers, ("Authorization", $"Basic {Convert.ToBase64String(login)}")],
        };
    }

    public HttpRequestMessage ToMessage()
    {
        var message = new HttpRequestMessage(Method, Url);
        if (!Headers.Any(header => HttpStepHeader.IsIdempotencyKey(header.Name)))
        {
            message.Headers.Add(HttpStepHeader.IdempotencyKey, IdempotencyKey);
        }

        if (Body is not null)
        {
            message.Content = new StringContent(Body, Encoding.UTF8, MediaTypeNames.Application.Json);
        }
        else
        {
            // .NET silently sends a request without content again if its connection is lost, and reports only the last failure.
            // "Connection refused" would then hide that the service has got the first one.
            message.Content = new ByteArrayContent([]);
        }

        foreach (var (name, value) in Headers)
        {
            HttpStepHeader.Add(message, name, value);
        }

        if (!message.Headers.NonValidated.Contains("User-Agent"))
        {
            message.Headers.TryAddWithoutValidation("User-Agent", "ActorCluster"); // Firewalls often refuse a request without one.
        }

        if (Trace is not null && !message.Headers.Contains(ActivityHeaders.Parent))
        {
            message.Headers.Add(ActivityHeaders.Parent, Trace.Parent);
            if (Trace.State.Length > 0)
            {
                message.Headers.TryAddWithoutValidation(ActivityHeaders.State, Trace.State);
            }
        }

        return message;
    }

    /// <summary>
    /// The same call at the place to which an answer sends it: method, body and headers, but no secrets to another host. Null where the
    /// answer is no such redirect, or leaves HTTPS.
    /// </summary>
    public FilledCall? RedirectedBy(HttpResponseMessage answer)
    {
        if (answer.StatusCode is not (HttpStatusCode.TemporaryRedirect or HttpStatusCode.PermanentRedirect)
            || answer.Headers.Location is not { } location
            || !SagaTemplate.IsHttpUrl(new Uri(Url, location).OriginalString, out var target)
            || (Url.Scheme == Uri.UriSchemeHttps && target.Scheme != Uri.UriSchemeHttps))
        {
            return null;
        }

        var kept = Headers.Where(header => (target.Host == Url.Host || !IsSecret(header.Name))
            && Secrets.All(used => used.Header != header.Name || used.Secret.Allows(target)));
        return this with { Url = target, Headers = [.. kept] };
    }

    private static bool IsSecret(string header) => s_secrets.Contains(header, StringComparer.OrdinalIgnoreCase);
}
