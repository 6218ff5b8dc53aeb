using System.Security.Authentication;
using System.Text;
using ActorCluster.Access;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kv;
using ActorCluster.Kafka.Protocol;

namespace ActorCluster.Kafka.Serving;

/// <summary>A client's host, and the two ways in which its connection ends.</summary>
internal sealed record ClientLink(string Host, Action Abort, CancellationToken Closed);

/// <summary>
/// A connection's user. The password is kept and checked again whenever users or roles change, because a connection can last for months,
/// and may have begun before authentication was turned on.
/// </summary>
internal sealed class Session(
    ClientLink client, KafkaLogins logins, BrokerDirectory directory, MemoryBudget responses, SpreadParts parts, AwaitedOffsets offsets)
    : IDisposable
{
    private AppliedAuth? _checked;
    private Grants? _grants;
    private MemoryBudget.Claim? _response;
    private int _brokerFailures = directory.Failures;

    public SpreadParts Parts => parts;

    public AwaitedOffsets Offsets => offsets;

    /// <summary>The topics that this connection has fetched by their IDs.</summary>
    public Dictionary<Guid, string> TopicNames { get; } = [];

    public string Host => client.Host;

    /// <summary>The verified user; null while there is none.</summary>
    public string? User => _grants is null ? null : Credentials?.User;

    public Action Abort => client.Abort;

    public (string User, string Password)? Credentials { get; set; }

    /// <summary>The user's default space, if that is not the one that this session serves. The connection must then go there.</summary>
    public string? OtherSpace { get; private set; }

    /// <summary>The client has gone, or the listener stops.</summary>
    public CancellationToken Closed => client.Closed;

    /// <summary>Of the request that is being handled.</summary>
    public RequestHeader Request { get; set; } = null!;

    /// <summary>After version 0 of the SASL handshake, the next frame is a bare token.</summary>
    public bool ExpectsToken { get; set; }

    /// <summary>A login has failed. The connection ends after the response that says so.</summary>
    public bool IsRefused { get; set; }

    public SeenEntries Seen { get; set; } = new(input: null);

    public bool MaySendLargeFrames => Credentials is not null || !logins.AreRequired;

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
        var auth = await logins.ReadUsersAsync();
        if (auth != _checked)
        {
            _grants = auth.State.IsEnabled ? auth.GrantsOf(await logins.VerifyAsync(auth.State, Credentials, Closed)) : null;
            OtherSpace = await logins.FindOtherSpaceAsync(auth, Credentials?.User, isLogin, Closed);
            _checked = auth;
        }
    }

    /// <summary>Whether a broker has failed since the last call. The client may be waiting for that broker, and cannot know.</summary>
    public bool TakeBrokerFailure()
    {
        directory.Watch();
        var before = _brokerFailures;
        _brokerFailures = directory.Failures;
        return _brokerFailures != before;
    }

    public void Dispose()
    {
        Offsets.Forget();
        Parts.Dispose();
    }

    /// <summary>Waits for room for a large response. A client that does not read it is aborted when others need the room.</summary>
    public async Task ReserveResponseAsync(long bytes) =>
        _response = bytes > MemoryBudget.SmallBytes ? await responses.TakeAsync(2 * bytes, Abort, Closed) : null;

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
}
