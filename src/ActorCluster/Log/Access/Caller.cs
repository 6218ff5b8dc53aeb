using System.Text;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Spaces;

namespace ActorCluster.Access;

/// <summary>A user who sends a request. Each check throws <see cref="AccessRefusedException"/> if the user's roles fall short.</summary>
internal sealed class Caller(Login login, AppliedAuth auth, IReplica replica, OperationCatalog operations, CancellationToken cancellation)
{
    private const int ShownKeyBytes = 256;

    /// <summary>The <see cref="Owner"/> of what the current request starts.</summary>
    public static AsyncLocal<string?> RequestUser { get; } = new();

    public Login Login => login;

    public Grants Grants { get; } = auth.GrantsOf(login);

    /// <inheritdoc cref="OwnerRights.OwnerOf"/>
    public string Owner => OwnerRights.OwnerOf(login, auth.State);

    public string DefaultSpace => auth.DefaultSpaceOf(login);

    /// <summary>Completes when a long request needs a guard: after any change of users or roles, or at once if its token expires.</summary>
    public Task WhenOutdated => login.Provider is null ? auth.WhenReplaced : Task.CompletedTask;

    public bool HasRole(string role) => login.AccountIn(auth.State).Roles.Contains(role);

    /// <inheritdoc cref="LoginRights.Admits"/>
    public bool MayUse(string space) => auth.Admits(login, space);

    /// <summary>The user's grants in a space that exists. Ask this of a caller of the default space.</summary>
    public Grants GrantsIn(string space) => space == Space.Default ? Grants : auth.Within(space).GrantsOf(login);

    public void RequireRoot(bool unless = false)
    {
        if (!unless && !Grants.IsRoot)
        {
            throw AccessRefusedException.Denied($"{login.User} needs the role root");
        }
    }

    public void RequireAdministrator()
    {
        if (!Grants.IsAdministrator)
        {
            var ofSpace = auth.SpaceName is { } space ? $"the role {SpaceRoles.AdministratorOf(space)} or " : "";
            throw AccessRefusedException.Denied($"{login.User} needs {ofSpace}the role root");
        }
    }

    public void RequireManager(string topic)
    {
        var name = NamedPermissions.ManagementOf(topic);
        if (!Grants.AllowManaging(name))
        {
            var role = auth.SpaceName is { } space ? SpaceRoles.AdministratorOf(space) : AuthState.Root;
            throw Lacks(KeyAccess.Write, $"{Named(name)} that begins with +manage/, or the role {role}");
        }
    }

    /// <summary>Keeps the tenants of named spaces out of the default space's data, such as its leases.</summary>
    public void RequireNoStranger()
    {
        if (auth.SpaceName is null && !MayUse(Space.Default))
        {
            throw AccessRefusedException.Denied($"{login.User} has no permission in space '{Space.Default}': select another space");
        }
    }

    public void Require(KeyAccess access, KeyRange keys)
    {
        if (!Grants.Allow(access, keys))
        {
            throw Lacks(access, Named(keys));
        }
    }

    /// <summary>For a list, which must then leave out what the caller may not read.</summary>
    public void RequireReadingSome(KeyRange keys)
    {
        if (!Grants.AllowReadingAny(keys))
        {
            throw Lacks(KeyAccess.Read, Named(keys));
        }
    }

    /// <summary>Requires an access to every key of a lease. The refusal names none of them.</summary>
    /// <param name="access">The access.</param>
    /// <param name="lease">0 for none.</param>
    public async ValueTask RequireLeaseAsync(KeyAccess access, long lease)
    {
        bool AllowsAll(FrozenKeys keys) => LeaseTable.KeysOf(keys.Rows, lease).All(key => Grants.Allow(access, KeyRange.Single(key)));

        if (lease != 0 && !await replica.ReadKeysAsync(AllowsAll, cancellation))
        {
            throw Lacks(access, $"all keys of lease {lease:x}");
        }
    }

    /// <summary>Requires the permission that the operation's kind declares.</summary>
    public ValueTask AuthorizeAsync(Machine.Wire.Operation operation) => operations.AuthorizeAsync(this, operation);

    /// <summary>Reads this node's state, for a check that depends on it.</summary>
    public async Task<Core.QueryResult?> AskAsync(Core.Query query) =>
        (await replica.ReadAsync(query, Consistency.Local, cancellation)).Result;

    private AccessRefusedException Lacks(KeyAccess access, string what) =>
        AccessRefusedException.Denied($"{login.User} needs {access.ToString().ToLowerInvariant()} permission for {what}");

    public static string Named(KeyRange keys) => keys switch
    {
        { IsSingle: true } => Shown(keys.Key),
        { IsOpenEnded: true } => keys.Key.Span is [] or [0] ? "all keys" : $"the keys from {Shown(keys.Key)} on",
        _ when KeyRange.Prefix(keys.Key).End.Span.SequenceEqual(keys.End.Span) => $"the prefix {Shown(keys.Key)}",
        _ => $"the keys from {Shown(keys.Key)} up to {Shown(keys.End)}",
    };

    private static string Shown(ReadOnlyMemory<byte> key) =>
        $"'{PlainText.OneLine(Encoding.UTF8.GetString(key.Span[..Math.Min(key.Length, ShownKeyBytes)]))}'";
}
