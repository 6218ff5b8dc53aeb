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

    /// <exception cref="ReadUnavailableException">This node cannot tell who the users are.</exception>
    public async ValueTask<AppliedAuth> ReadUsersAsync()
    {
        if (!gate.IsOpen)
        {
            await gate.RefreshAsync(Consistency.Lease, isDiagnosis: false, CancellationToken.None);
        }

        return users.Current;
    }

    public async Task<string> VerifyAsync(AuthState state, (string, string)? credentials, CancellationToken closed)
    {
        var (user, password) = credentials ?? throw new AuthenticationException("authentication is on: log in with SASL/PLAIN");
        try
        {
            return (await gate.Logins.ByPasswordAsync(user, password, state, closed)).User;
        }
        catch (AccessRefusedException)
        {
            throw new AuthenticationException("Authentication failed: invalid user name or password");
        }
    }

    /// <summary>Checks that the user may enter its default space. Returns that space, or null if it is this one.</summary>
    public async Task<string?> FindOtherSpaceAsync(AppliedAuth auth, string? user, bool isLogin, CancellationToken closed)
    {
        var space = SpaceRoles.DefaultSpaceOf(auth.State, user);
        var other = space == ownSpace ? null
            : isLogin && ownSpace == Space.Default ? space
            : throw new AuthenticationException($"the default space of {user} has changed");
        if (other is not null && await plans.FindServedAsync(other, closed) is null)
        {
            throw new AuthenticationException($"{plans.Current.AbsenceOf(other)}. It is the user's default space");
        }

        if (auth.State.IsEnabled && (other is null ? auth : auth.Within(other)).ExclusionOf(user!) is { } reason)
        {
            throw new AuthenticationException(reason);
        }

        return other;
    }
}
