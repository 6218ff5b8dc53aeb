using System.Security.Authentication;
using ActorCluster.Access;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Spaces;
using ActorCluster.Spaces;

namespace ActorCluster.Kafka.Serving;

/// <summary>Checks the logins of one space's connections. A refusal is an <see cref="AuthenticationException"/>.</summary>
internal sealed class KafkaLogins(AccessGate gate, AuthView users, PlanView plans, string ownSpace)
{
    public bool AreRequired => !gate.IsOpen && users.Current.State.IsEnabled;

    public string[] Mechanisms => gate.Logins.Provider is null
        ? [SaslCredentials.Plain]
        : [SaslCredentials.Plain, SaslCredentials.OAuthBearer];

    /// <exception cref="ReadUnavailableException">This node cannot tell who the users are.</exception>
    public async ValueTask<AppliedAuth> ReadUsersAsync()
    {
        if (!gate.IsOpen)
        {
            await gate.RefreshAsync(Consistency.Lease, isDiagnosis: false, CancellationToken.None);
        }

        return users.Current;
    }

    public TimeSpan? TimeLeftOf(Login? login) => gate.Logins.TimeLeftOf(login);

    /// <summary>As over HTTP, a client certificate names the user only if the client sends no other credentials.</summary>
    public async Task<Login> VerifyAsync(AuthState state, SaslCredentials? credentials, ClientLink client)
    {
        try
        {
            return credentials switch
            {
                { User: { } user } => await gate.Logins.ByPasswordAsync(user, credentials.Secret, state, client.Closed),
                not null => await gate.Logins.ByProviderAsync(credentials.Secret, state, client.Closed),
                null when client.CertifiedName is { } name => Logins.ByCertificate(name, state),
                null => throw new AuthenticationException("authentication is on: log in with SASL or a client certificate"),
            };
        }
        catch (AccessRefusedException refusal)
        {
            var reason = credentials?.User is null ? refusal.Reason : "invalid user name or password";
            throw new AuthenticationException($"Authentication failed: {reason}");
        }
    }

    /// <summary>Checks that the user may enter its default space. Returns that space, or null if it is this one.</summary>
    public async Task<string?> FindOtherSpaceAsync(AppliedAuth auth, Login? login, bool isLogin, CancellationToken closed)
    {
        var space = login is null ? Space.Default : auth.DefaultSpaceOf(login);
        var other = space == ownSpace ? null
            : isLogin && ownSpace == Space.Default ? space
            : throw new AuthenticationException($"the default space of {login?.User ?? "the user"} has changed");
        if (other is not null && await plans.FindServedAsync(other, closed) is null)
        {
            throw new AuthenticationException($"{plans.Current.AbsenceOf(other)}. It is the user's default space");
        }

        if (login is not null && (other is null ? auth : auth.Within(other)).ExclusionOf(login) is { } reason)
        {
            throw new AuthenticationException(reason);
        }

        return other;
    }
}
