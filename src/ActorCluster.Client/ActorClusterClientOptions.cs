using System.Text.Json;
using ActorCluster.Client.Tls;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <summary>
/// Where a cluster is, and how a client proves who it is. With any of the PEM files all connections use TLS; the files are read again
/// for each new connection.
/// </summary>
public sealed class ActorClusterClientOptions
{
    /// <summary>The client addresses of the nodes, comma-separated, such as 127.0.0.1:2379 or https://n1.example.com:2379.</summary>
    public required string Endpoints { get; init; }

    /// <summary>The space that this client uses; null: its user's default space, or else the cluster's.</summary>
    public string? Space { get; init; }

    /// <summary>How long a call is repeated after its first failure, if repeating is safe; null: 10 seconds.</summary>
    public TimeSpan? RetryFor { get; init; }

    /// <summary>
    /// Whether calls go to their space's leader, if it is among the <see cref="Endpoints"/>, which saves a round trip between nodes. True
    /// by default. If false, all calls go to the first endpoint until it fails. The Akka.NET plugins ignore this option.
    /// </summary>
    public bool FollowLeader { get; init; } = true;

    /// <summary>A PEM file with the authorities that issue the nodes' certificates; null: those of the operating system.</summary>
    public string? CaFile { get; init; }

    /// <summary>A PEM file with this client's certificate. Without <see cref="User"/>, its common name is the user.</summary>
    public string? CertFile { get; init; }

    /// <summary>A PEM file with the private key; null if <see cref="CertFile"/> holds it.</summary>
    public string? KeyFile { get; init; }

    /// <summary>The user's name. A cluster ignores it while authentication is off.</summary>
    public string? User { get; init; }

    /// <summary>The user's password. It travels with every request, so use TLS.</summary>
    public string? Password { get; init; }

    /// <summary>
    /// Gets an access token from the cluster's OpenID Connect provider, in place of <see cref="User"/>. The client caches the token. It
    /// calls again when half of the token's remaining lifetime has passed, or a node refuses the token. While this callback fails, the
    /// cached token serves until it expires; then calls fail with <see cref="ErrorCodes.Unavailable"/>.
    /// </summary>
    public Func<CancellationToken, Task<string>>? GetAccessToken { get; init; }

    /// <summary>A file with an access token, which another program renews. It is read in place of <see cref="GetAccessToken"/>.</summary>
    public string? TokenFile { get; init; }

    /// <summary>
    /// The naming policy, converters and other options for the application's values: events, sagas, typed keys, rows and parameters.
    /// Null: <see cref="JsonSerializerOptions.Web"/>. With any options, fields and members without a public setter are kept too.
    /// </summary>
    public JsonSerializerOptions? Json { get; init; }

    internal ClusterCalls ToCalls()
    {
        var retryFor = ClusterCalls.RetryTime(RetryFor);
        var calls = new ClusterCalls(Wire.Endpoints.Parse(Endpoints), retryFor, ToCredentials(), followsLeaders: FollowLeader)
        {
            Values = ValueSerializer.For(Json),
        };
        return calls.InSpace(Space);
    }

    internal Credentials ToCredentials()
    {
        object?[] logins = [User ?? Password, GetAccessToken, TokenFile];
        if (logins.Count(login => login is not null) > 1)
        {
            throw new FormatException("give only one of User with Password, GetAccessToken and TokenFile");
        }

        var tls = Credentials.TlsOf(new PemFiles(CertFile, KeyFile, CaFile));
        var getToken = TokenFile is null ? GetAccessToken : AccessTokens.ReaderOf(TokenFile);
        return getToken is null ? new(tls, User, Password) : Credentials.OfTokens(tls, getToken);
    }
}
