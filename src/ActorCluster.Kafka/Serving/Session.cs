using System.Security.Authentication;
using System.Text;
using ActorCluster.Auth;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Spaces;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Spaces;

namespace ActorCluster.Kafka.Serving;

/// <summary>
/// A connection's user. The password is kept and checked again whenever users or roles change, because a connection can last for months,
/// and may have begun before authentication was turned on.
/// </summary>
internal sealed class Session(Cluster cluster, string host, Action abort, CancellationToken closed) : IDisposable
{
    private AppliedAuth? _checked;
    private Grants? _grants;
    private MemoryBudget.Claim? _response;
    private int _brokerFailures = cluster.Brokers.Failures;

    public Cluster Cluster => cluster;

    public SpreadParts Parts { get; } = new(cluster);

    public AwaitedOffsets Offsets { get; } = new(cluster, abort, closed);

    /// <summary>The topics that this connection has fetched by their IDs.</summary>
    public Dictionary<Guid, string> TopicNames { get; } = [];

    public string Host => host;

    public (string User, string Password)? Credentials { get; set; }

    /// <summary>The user's default space, if that is not the one that this session serves. The connection must then go there.</summary>
    public string? OtherSpace { get; private set; }

    /// <summary>The client has gone, or the listener stops.</summary>
    public CancellationToken Closed => closed;

    /// <summary>Of the request that is being handled.</summary>
    public RequestHeader Request { get; set; } = null!;

    /// <summary>After version 0 of the SASL handshake, the next frame is a bare token.</summary>
    public bool ExpectsToken { get; set; }

    /// <summary>A login has failed. The connection ends after the response that says so.</summary>
    public bool IsRefused { get; set; }

    public SeenEntries Seen { get; set; } = new(input: null);

    public bool HasLogin => Credentials is not null;

    /// <summary>Whether the user is root, or the administrator of this session's space.</summary>
    public bool IsRoot => _grants?.IsAdministrator != false;

    /// <param name="token">Of SASL/PLAIN: an optional identity, the user and the password, separated by zero bytes.</param>
    /// <exception cref="AuthenticationException">It is wrong.</exception>
    public Task LogInAsync(ReadOnlyMemory<byte> token)
    {
        var parts = Encoding.UTF8.GetString(token.Span).Split('\0', 3);
        Credentials = parts is [var identity, var user, var password] && (identity == "" || identity == user)
            ? (user, password)
            : throw new AuthenticationException("the token is not of SASL/PLAIN, or names two users");
        _checked = null;
        return AdmitAsync(isLogin: true);
    }

    /// <summary>Brings the permissions up to date for the next request.</summary>
    /// <exception cref="AuthenticationException">The connection has no valid login.</exception>
    /// <exception cref="ReadUnavailableException">This node cannot tell.</exception>
    public async Task AdmitAsync(bool isLogin = false)
    {
        var replica = cluster.Replica;
        if (!replica.Gate.IsOpen)
        {
            await replica.Gate.RefreshAsync(Consistency.Lease, isDiagnosis: false, CancellationToken.None);
        }

        var auth = replica.View.Auth.Current;
        if (auth != _checked)
        {
            _grants = auth.State.IsEnabled ? auth.GrantsOf(await VerifyAsync(auth.State)) : null;
            var space = SpaceRoles.DefaultSpaceOf(auth.State, Credentials?.User);
            var other = space == (replica.Scope.Space ?? Space.Default) ? null
                : isLogin && replica.IsDefault ? space
                : throw new AuthenticationException($"the default space of {Credentials?.User} has changed");
            if (other is not null && await replica.Node.Spaces.Plan.FindServedAsync(other, closed) is null)
            {
                throw new AuthenticationException($"{replica.Node.Spaces.Plan.Current.AbsenceOf(other)}. It is the user's default space");
            }

            if (_grants is not null && (other is null ? auth : auth.Within(other)).ExclusionOf(Credentials!.Value.User) is { } reason)
            {
                throw new AuthenticationException(reason);
            }

            OtherSpace = other;
            _checked = auth;
        }
    }

    /// <summary>Whether a broker has failed since the last call. The client may be waiting for that broker, and cannot know.</summary>
    public bool TakeBrokerFailure()
    {
        cluster.Brokers.Watch();
        var before = _brokerFailures;
        _brokerFailures = cluster.Brokers.Failures;
        return _brokerFailures != before;
    }

    public void Dispose()
    {
        Offsets.Forget();
        Parts.Dispose();
    }

    /// <summary>Waits for room for a large response. A client that does not read it is aborted when others need the room.</summary>
    public async Task ReserveResponseAsync(long bytes) =>
        _response = bytes > MemoryBudget.SmallBytes ? await cluster.Replica.Node.Subscribers.TakeAsync(2 * bytes, abort, closed) : null;

    public void EndResponse() => Interlocked.Exchange(ref _response, null)?.Dispose();

    public bool MayRead(string topic) => May(KeyAccess.Read, NamedPermissions.Named($"+topics/{topic}"));

    public bool MayWrite(string topic) => May(KeyAccess.Write, NamedPermissions.Named($"+topics/{topic}"));

    public bool MaySee(string topic) => MayRead(topic) || MayWrite(topic);

    public bool MayTransact(string id) => May(KeyAccess.Write, NamedPermissions.Named($"+transactions/{id}"));

    public bool MayReadAllTopics() => May(KeyAccess.Read, NamedPermissions.AllUnder("+topics/"));

    public bool MayConsume(string topic, string group) =>
        MayRead(topic) && May(KeyAccess.Write, NamedPermissions.Named($"+groups/{topic}/{group}"));

    /// <summary>Any member can assign the others' partitions, so it needs permission for the topics of all of them.</summary>
    public void RequireMembership(string group, IEnumerable<KafkaMember> members)
    {
        if (!IsRoot && members.Any(member => ConsumerSubscription.TopicsOf(member)?.All(topic => MayConsume(topic, group)) != true))
        {
            throw new KafkaException(KafkaError.GroupAuthorizationFailed, $"the user may not consume all topics of group '{group}'");
        }
    }

    public void RequireRoot()
    {
        if (!IsRoot)
        {
            throw new KafkaException(KafkaError.TopicAuthorizationFailed, $"{Credentials?.User} needs the role root");
        }
    }

    private bool May(KeyAccess access, KeyRange names) => IsRoot || _grants!.Allow(access, names);

    private async Task<string> VerifyAsync(AuthState state)
    {
        var (user, password) = Credentials ?? throw new AuthenticationException("authentication is on: log in with SASL/PLAIN");
        try
        {
            return (await cluster.Replica.Gate.Logins.ByPasswordAsync(user, password, state, closed)).User;
        }
        catch (AccessRefusedException)
        {
            throw new AuthenticationException("Authentication failed: invalid user name or password");
        }
    }
}
