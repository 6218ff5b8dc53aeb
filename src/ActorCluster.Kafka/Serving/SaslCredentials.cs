using System.Security.Authentication;
using System.Text;

namespace ActorCluster.Kafka.Serving;

/// <summary>What a client has sent to log in. A malformed message is an <see cref="AuthenticationException"/>.</summary>
/// <param name="user">Null for an access token.</param>
/// <param name="secret">The password or the access token.</param>
internal sealed class SaslCredentials(string? user, string secret)
{
    public const string Plain = "PLAIN";
    public const string OAuthBearer = "OAUTHBEARER";

    private const string BearerField = "auth=Bearer ";

    public string? User => user;

    public string Secret => secret;

    public static SaslCredentials Parse(string mechanism, ReadOnlySpan<byte> message)
    {
        var text = Encoding.UTF8.GetString(message);
        return mechanism == OAuthBearer ? OfBearer(text) : OfPlain(text);
    }

    /// <summary>An optional identity, the user and the password, separated by zero bytes (RFC 4616).</summary>
    private static SaslCredentials OfPlain(string message) =>
        message.Split('\0', 3) is [var identity, var name, var password] && (identity == "" || identity == name)
            ? new(name, password)
            : throw new AuthenticationException("the token is not of SASL/PLAIN, or names two users");

    /// <summary>A header and fields, separated by the byte 1 (RFC 7628, section 3.1). Only the token says who the client is.</summary>
    private static SaslCredentials OfBearer(string message) =>
        message.Split('\u0001').Skip(1).FirstOrDefault(each => each.StartsWith(BearerField, StringComparison.OrdinalIgnoreCase)) is { } auth
            ? new(null, auth[BearerField.Length..].Trim())
            : throw new AuthenticationException("the message of SASL/OAUTHBEARER has no bearer token");
}
