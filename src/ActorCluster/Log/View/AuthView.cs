using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Spaces;

namespace ActorCluster.View;

/// <summary>The users and roles that this node has applied. Written by the state machine's actor, read by any thread.</summary>
/// <param name="source">For a named space, which follows the default log instead of its own: that log's view, and the space's name.</param>
/// <param name="requiresLogins">Shows authentication as on even while the log has it off. Tokens then hold only at this process.</param>
internal sealed class AuthView((AuthView View, string Space)? source = null, bool requiresLogins = false)
{
    private readonly byte[] _ownKey = requiresLogins ? RandomNumberGenerator.GetBytes(AuthRules.TokenKeyBytes) : [];
    private readonly TaskCompletionSource<bool> _recovered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile AuthState _stored = AuthState.Empty;
    private AppliedAuth? _current;

    public AppliedAuth Current => source is var (view, space) ? view.Current.Within(space) : Own;

    /// <summary>The state as the log has it.</summary>
    public AuthState Stored => source?.View.Stored ?? _stored;

    private AppliedAuth Own => Volatile.Read(ref _current) ?? LazyInitializer.EnsureInitialized(ref _current, () => Shown(AuthState.Empty));

    /// <summary>
    /// Ends when the node has read its disk. True: the users and roles are the newest that it has ever heard of. False: only a leader can
    /// say, because the node does not know whether the end of its log is committed.
    /// </summary>
    public Task<bool> WhenRecovered => source?.View.WhenRecovered ?? _recovered.Task;

    /// <summary>Only the first call counts.</summary>
    public void Recovered(bool isNewest) => _recovered.TrySetResult(isNewest);

    public void Show(AuthState state)
    {
        if (!ReferenceEquals(state, _stored))
        {
            var before = Own;
            Volatile.Write(ref _current, Shown(state));
            _stored = state;
            before.Replace();
        }
    }

    private AppliedAuth Shown(AuthState state) => new(requiresLogins && !state.IsEnabled ? state with { TokenKey = _ownKey } : state);
}

/// <summary>One state of users and roles, with what was computed from it.</summary>
internal sealed class AppliedAuth(AuthState state, Task? whenSourceReplaced = null, string? ofSpace = null)
{
    private readonly ConcurrentDictionary<string, AppliedAuth> _spaces = new(StringComparer.Ordinal);
    private readonly ConditionalWeakTable<AuthUser, Grants> _grants = [];
    private readonly TaskCompletionSource _replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public AuthState State => state;

    /// <summary>The named space that sees the users in this way; null for the default space.</summary>
    public string? SpaceName => ofSpace;

    public Task WhenReplaced => whenSourceReplaced ?? _replaced.Task;

    public bool HasDefaultSpaces { get; } = SpaceRoles.HasDefaultSpaces(state);

    public AppliedAuth Within(string space) =>
        _spaces.GetOrAdd(space, static (name, all) => new(SpaceRoles.Within(all.State, name), all.WhenReplaced, name), this);

    /// <param name="user">A user of this state, or of a provider's token. The result is cached as long as that object lives.</param>
    public Grants GrantsOf(AuthUser user) => _grants.GetOrAdd(user, static (each, auth) => auth.Compute(each), this);

    public void Replace() => _replaced.SetResult();

    private Grants Compute(AuthUser user) => new(state, user)
    {
        AdministersSpace = ofSpace is not null && user.Roles.Contains(SpaceRoles.AdministratorOf(ofSpace)),
    };
}
