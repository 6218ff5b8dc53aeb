using System.Security.Cryptography.X509Certificates;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Auth;
using ActorCluster.Grpc;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Access;

/// <summary>Checks what a caller without the role root asks for.</summary>
/// <exception cref="AccessRefusedException">The caller may not do it.</exception>
internal delegate ValueTask AccessCheck(Caller caller);

/// <summary>
/// Admits requests by users and roles that are as fresh as the request's own data. For a request that needs a leader, the node first
/// catches up with the leader, so a permission that was revoked anywhere is revoked here. Other requests use what this node has applied.
/// So do all requests to a space, which must not depend on the default log's majority.
/// </summary>
internal sealed class AccessGate
{
    private static readonly TimeSpan SecondLookWithin = TimeSpan.FromSeconds(1);

    /// <summary>Timers do not follow a correction of the clock.</summary>
    private static readonly TimeSpan LongestTokenWait = TimeSpan.FromMinutes(1);

    private readonly NodeUsers _users;
    private readonly AuthView _view;
    private readonly IReplica _replica;
    private readonly OperationCatalog _operations;
    private readonly string? _space;

    /// <param name="users">The users of the whole node.</param>
    /// <param name="view">Has the users as this space sees them.</param>
    /// <param name="replica">Reads the data on which a permission depends.</param>
    /// <param name="operations">Declares the permission of each operation.</param>
    /// <param name="logins">Shared by all spaces of the node.</param>
    public AccessGate(NodeUsers users, NodeView view, IReplica replica, OperationCatalog operations, Logins logins)
    {
        _users = users;
        _view = view.Auth;
        _space = view.SpaceName;
        _replica = replica;
        _operations = operations;
        Logins = logins;
    }

    /// <inheritdoc cref="NodeUsers.ShowsCauses"/>
    public bool ShowsCauses => _users.ShowsCauses;

    /// <inheritdoc cref="NodeUsers.AreKnown"/>
    public bool KnowsUsers => _users.AreKnown;

    public Passwords Passwords => Logins.Passwords;

    public Tokens Tokens => Logins.Tokens;

    public Logins Logins { get; }

    public required RequestAudit Audit { get; init; }

    /// <summary>
    /// Whether requests pass unchecked. A node that has just started cannot know that authentication is off. Nor can a node without a
    /// leader, once the user root exists.
    /// </summary>
    public bool IsOpen => _users.AreConfirmed
        && _view.Current.State is { IsEnabled: false } state
        && (_users.HasLeader || !state.Users.ContainsKey(AuthState.Root));

    /// <summary>Whether this request passes unchecked.</summary>
    public bool IsOpenTo(HttpContext context) => (IsOpen && !BarredRequest.Is(context)) || OwnCaller.HasSent(context);

    /// <summary>Whether an answer to an admitted request may show any data.</summary>
    public bool MayReadAll(HttpContext context) => IsOpenTo(context) || context.Features.Get<Caller>() is { Grants.IsRoot: true };

    /// <summary>The permissions by which a request was admitted; null while authentication is off.</summary>
    public Grants? GrantsOf(HttpContext context) => context.Features.Get<Caller>()?.Grants;

    /// <summary>Breakers belong to the node, so a permission in a named space does not show them.</summary>
    public bool ShowsBreakers(HttpContext context) => new Viewer(GrantsOf(context)) is var viewer
        && (_space is null ? viewer.Monitors : viewer.Grants is null or { IsRoot: true });

    /// <summary>Whether an answer must leave out causes of failures and URLs of services: they can quote data or hold keys.</summary>
    public bool HidesDetails(HttpContext context) =>
        !ShowsCauses && !OwnCaller.HasSent(context) && !(MayReadAll(context) && _users.AreKnown);

    /// <summary>The same for details of this space alone, which its administrator sees too.</summary>
    public bool HidesSpaceDetails(HttpContext context) => HidesDetails(context) && GrantsOf(context) is not { AdministersSpace: true };

    /// <summary>Admits a request, and notes its caller in it.</summary>
    /// <param name="context">The request.</param>
    /// <param name="certificate">Its client certificate, if this node's authorities have vouched for it.</param>
    /// <param name="level">How fresh the request's data are.</param>
    /// <param name="check">What it needs.</param>
    /// <param name="isDiagnosis">It only shows how the node is, so the users that a node without a majority knows are good enough.</param>
    /// <exception cref="AccessRefusedException">It is not admitted.</exception>
    /// <exception cref="ReadUnavailableException">This node cannot tell.</exception>
    public async ValueTask AdmitAsync(
        HttpContext context, X509Certificate2? certificate, ReadDemand level, AccessCheck check, bool isDiagnosis = false)
    {
        BarredRequest.ThrowIfIs(context);
        level = await RefreshAsync(level, isDiagnosis, context.RequestAborted);
        await JudgeAsync(context, mayBeBehind: level.Consistency != Consistency.Lease, async auth =>
        {
            var login = await IdentifyAsync(context, certificate, auth.State);
            SpaceChoice.Confirm(context, auth, login, _space);
            var caller = CallerOf(login, auth, context);
            await (caller.Grants.IsRoot ? default : check(caller));
            context.Features.Set(caller);
        });
    }

    /// <summary>Checks at the default replica that a request's caller may use a named space. Its replica checks the rest.</summary>
    /// <param name="context">The request.</param>
    /// <param name="certificate">Its client certificate, if this node's authorities have vouched for it.</param>
    /// <param name="space">The space's name.</param>
    /// <param name="absence">Says why the space is missing, or returns null. Only a user whose default space it is gets that.</param>
    /// <exception cref="AccessRefusedException">The caller may not.</exception>
    /// <exception cref="ReadUnavailableException">This node cannot tell.</exception>
    public async ValueTask AdmitToSpaceAsync(HttpContext context, X509Certificate2? certificate, string space, Func<string?> absence)
    {
        await RefreshAsync(Consistency.Local, isDiagnosis: true, context.RequestAborted);
        await JudgeAsync(context, mayBeBehind: true, async auth =>
        {
            var login = await IdentifyAsync(context, certificate, auth.State);
            if (!auth.Admits(login, space))
            {
                var cause = auth.DefaultSpaceOf(login) == space ? absence() : null;
                throw AccessRefusedException.Denied(
                    cause ?? $"{login.User} has no permission in space '{space}', or that space does not exist");
            }
        });
    }

    /// <summary>The viewer of a request that needs no login, but shows more with one.</summary>
    public async ValueTask<Viewer> IdentifyViewerAsync(HttpContext context, X509Certificate2? certificate)
    {
        var auth = _view.Current;
        if (!Checks(context, auth))
        {
            return Viewer.Unrestricted;
        }

        try
        {
            return new(auth.GrantsOf(await Logins.OfAsync(context, certificate, auth.State)));
        }
        catch (Exception cause) when (cause is AccessRefusedException or ReadUnavailableException)
        {
            return Viewer.Anonymous;
        }
    }

    /// <summary>Makes the users and roles fresh enough for a request, and returns the level that they then have.</summary>
    /// <exception cref="ReadUnavailableException">This node cannot tell.</exception>
    public async ValueTask<ReadDemand> RefreshAsync(ReadDemand level, bool isDiagnosis, CancellationToken cancellation)
    {
        level = _space is not null ? Consistency.Local
            : level.Consistency == Consistency.Linearizable ? level with { Consistency = Consistency.Lease }
            : level;
        if (level.Consistency != Consistency.Lease && !_users.AreConfirmed)
        {
            // A local read waits for the disk.
            await _users.CatchUpAsync(Consistency.Local, cancellation);
            level = isDiagnosis || await _view.WhenRecovered ? level : Consistency.Lease;
        }

        if (level != Consistency.Local)
        {
            await _users.CatchUpAsync(level, cancellation);
        }

        return level;
    }

    /// <summary>Checks one message of a stream. Its caller's token may have expired since the stream was admitted.</summary>
    /// <exception cref="AccessRefusedException">The caller may not send it.</exception>
    public async ValueTask CheckAsync(HttpContext stream, AccessCheck check)
    {
        try
        {
            await JudgeMessageAsync(stream, check);
        }
        catch (AccessRefusedException refusal) when (refusal != stream.Features.Get<AccessRefusedException>())
        {
            Audit.NoteRefusal(stream, refusal, claimed: null);
            throw;
        }
    }

    /// <inheritdoc cref="CheckAsync(HttpContext, AccessCheck)"/>
    public ValueTask CheckAsync(UnaryCall call, AccessCheck check) => call.Http is { } http ? CheckAsync(http, check) : default;

    /// <summary>Exchanges a password for a token.</summary>
    /// <exception cref="AccessRefusedException">The user or the password is wrong.</exception>
    public async Task<string> LogInAsync(HttpContext context, string user, string password)
    {
        try
        {
            var login = await Logins.ByPasswordAsync(user, password, _view.Current.State, context.RequestAborted);
            Audit.NoteLogin(context, login);
            return Tokens.Issue(login);
        }
        catch (AccessRefusedException refusal)
        {
            Audit.NoteRefusal(context, refusal, user);
            throw;
        }
    }

    private ValueTask JudgeMessageAsync(HttpContext stream, AccessCheck check) => JudgeAsync(stream, mayBeBehind: true, auth =>
    {
        var login = stream.Features.Get<Caller>()?.Login
            ?? throw stream.Features.Get<AccessRefusedException>() ?? AccessRefusedException.NoUser();
        var caller = login.HoldsIn(auth.State) ? CallerOf(login, auth, stream) : throw AccessRefusedException.InvalidToken();
        return caller.Grants.IsRoot ? default : check(caller);
    });

    /// <summary>Fails once a stream's caller has lost its login or any permission. Its client then comes back, and is checked.</summary>
    /// <exception cref="GrpcException">UNAVAILABLE, which clients of etcd try again.</exception>
    public async Task GuardStreamAsync(HttpContext stream, CancellationToken cancellation)
    {
        var caller = stream.Features.Get<Caller>();
        var held = caller?.Grants;
        var isUnchecked = caller is null && stream.Features.Get<AccessRefusedException>() is null;
        while (true)
        {
            var auth = _view.Current;
            var now = caller is not null && caller.Login.HoldsIn(auth.State) ? auth.GrantsOf(caller.Login) : null;
            if (Checks(stream, auth) && (isUnchecked || (held is not null && now?.Include(held) != true)))
            {
                throw new GrpcException(GrpcStatusCode.Unavailable, "the permissions of this stream have changed: open it again");
            }

            var left = Checks(stream, auth) ? Logins.TimeLeftOf(caller?.Login) : null;
            if (left <= TimeSpan.Zero)
            {
                throw new GrpcException(GrpcStatusCode.Unavailable, "the access token of this stream has expired: open it with a new one");
            }

            (held, isUnchecked) = (now, !auth.State.IsEnabled);

            // Every long call ends by this cancellation, so it costs no exception.
            var pause = left > LongestTokenWait ? LongestTokenWait : left ?? Timeout.InfiniteTimeSpan;
            await auth.WhenReplaced.WaitAsync(pause, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (cancellation.IsCancellationRequested)
            {
                return;
            }
        }
    }

    /// <summary>The reason for a request that <see cref="GuardStreamAsync"/> has ended.</summary>
    public string WhyGuardEnded(HttpContext request) => Logins.TimeLeftOf(request.Features.Get<Caller>()?.Login) <= TimeSpan.Zero
        ? "the access token has expired"
        : "the caller's permissions changed";

    private static bool Checks(HttpContext context, AppliedAuth auth) => auth.State.IsEnabled && !OwnCaller.HasSent(context);

    private Caller CallerOf(Login login, AppliedAuth auth, HttpContext context) => auth.ExclusionOf(login) is { } reason
        ? throw AccessRefusedException.Denied(reason)
        : new(login, auth, _replica, _operations, context.RequestAborted);

    /// <summary>Notes the login in the request, so that the audit trail can name a caller who is then denied.</summary>
    private async ValueTask<Login> IdentifyAsync(HttpContext context, X509Certificate2? certificate, AuthState state)
    {
        var login = await Logins.OfAsync(context, certificate, state);
        context.Features.Set(login);
        Audit.NoteUse(context, login);
        return login;
    }

    /// <summary>A refusal gets a second look if this node may not yet have applied what was just granted at another.</summary>
    private async ValueTask JudgeAsync(HttpContext context, bool mayBeBehind, Func<AppliedAuth, ValueTask> judge)
    {
        BarredRequest.ThrowIfIs(context);
        var auth = _view.Current;
        try
        {
            await (Checks(context, auth) ? judge(auth) : default);
        }
        catch (AccessRefusedException) when (mayBeBehind && _users.HasLeader)
        {
            // Without the leader's answer the refusal stands.
            Task caughtUp = _users.CatchUpAsync(Consistency.Lease, context.RequestAborted).WaitAsync(SecondLookWithin);
            await caughtUp.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_view.Current == auth)
            {
                throw;
            }

            await JudgeAsync(context, mayBeBehind: false, judge);
        }
    }
}
