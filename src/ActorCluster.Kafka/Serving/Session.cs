using System.Security.Authentication;
using ActorCluster.Access;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kv;
using ActorCluster.Kafka.Protocol;

namespace ActorCluster.Kafka.Serving;

/// <summary>A client's host, and the two ways in which its connection ends.</summary>
internal sealed record ClientLink(string Host, Action Abort, CancellationToken Closed)
{
    /// <summary>The common name of a client certificate that the TLS handshake has verified.</summary>
    public string? CertifiedName { get; init; }
}

/// <summary>
/// A connection's user. The password is kept and checked again whenever users or roles change, because a connection can last for months,
/// and may have begun before authentication was turned on.
/// </summary>
internal sealed class Session(
    ClientLink client, KafkaLogins logins, BrokerDirectory directory, MemoryBudget responses, SpreadParts parts, AwaitedOffsets offsets)
    : IDisposable
{
    private AppliedAuth? _checked;
    private Login? _login;
    private Grants? _grants;
    private MemoryBudget.Claim? _response;
    private int _brokerFailures = directory.Failures;

    public SpreadParts Parts => parts;

    public AwaitedOffsets Offsets => offsets;

    /// <summary>The topics that this connection has fetched by their IDs.</summary>
    public Dictionary<Guid, string> TopicNames { get; } = [];

    public string Host => client.Host;

    public Action Abort => client.Abort;

    public ClientLink Client => client;

    public string[] Mechanisms => logins.Mechanisms;

    /// <summary>The SASL mechanism of the next login.</summary>
    public string Mechanism { get; set; } = SaslCredentials.Plain;

    public SaslCredentials? Credentials { get; set; }

    /// <summary>Null before a login, and while authentication is off.</summary>
    public Login? Login => _login;

    /// <summary>The verified user, if there is a <see cref="Login"/>.</summary>
    public string? User => _login?.User;

    /// <summary>The time until the access token expires; null for any other login.</summary>
    public TimeSpan? TimeLeft => logins.TimeLeftOf(_login);

    /// <summary>
    /// A request that moves to <see cref="OtherSpace"/> with the connection. Only its first ordinary request shows that a client with a
    /// certificate will not use SASL.
    /// </summary>
    public byte[]? Unanswered { get; set; }

    /// <summary>The user's default space, if that is not the one that this session serves. The connection must then go there.</summary>
    public string? OtherSpace { get; private set; }

    /// <summary>The client has gone, or the listener stops.</summary>
    public CancellationToken Closed => client.Closed;

    /// <summary>Of the request that is being handled.</summary>
    public RequestHeader Request { get; set; } = null!;

    /// <summary>After version 0 of the SASL handshake, the next frame is a bare token.</summary>
    public bool ExpectsToken { get; set; }

    /// <summary>Why a login has failed. The connection ends after the response that says so.</summary>
    public string? Refusal { get; set; }

    public SeenEntries Seen { get; set; } = new(input: null);

    public bool MaySendLargeFrames => Credentials is not null || client.CertifiedName is not null || !logins.AreRequired;

    /// <summary>Whether the user is root, or the administrator of this session's space.</summary>
    public bool IsRoot => _grants?.IsAdministrator != false;

    /// <summary>Also renews a login, which a client with an access token does before that expires (KIP-368).</summary>
    /// <exception cref="AuthenticationException">The credentials are wrong.</exception>
    public async Task LogInAsync(ReadOnlyMemory<byte> message)
    {
        var renewed = _login?.Provider is null ? null : User;
        Credentials = SaslCredentials.Parse(Mechanism, message.Span);
        _checked = null;
        _login = null;
        await AdmitAsync(isLogin: renewed is null);
        if (renewed is not null && User is not null && User != renewed)
        {
            throw new AuthenticationException($"this connection belongs to {renewed}, and cannot change its user");
        }
    }

    /// <summary>Brings the permissions up to date for the next request.</summary>
    /// <exception cref="AuthenticationException">The connection has no valid login.</exception>
    /// <exception cref="ReadUnavailableException">This node cannot tell.</exception>
    public async Task AdmitAsync(bool isLogin = false)
    {
        var auth = await logins.ReadUsersAsync();
        if (auth != _checked)
        {
            isLogin |= _checked is null && Credentials is null;
            _login = auth.State.IsEnabled ? await logins.VerifyAsync(auth.State, Credentials, client) : null;
            _grants = _login is null ? null : auth.GrantsOf(_login);
            OtherSpace = await logins.FindOtherSpaceAsync(auth, _login, isLogin, Closed);
            _checked = auth;
        }

        if (TimeLeft <= TimeSpan.Zero)
        {
            throw new AuthenticationException($"the access token of {User} has expired");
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

    public bool MaySee(string topic) => MayRead(topic) || MayWrite(topic) || MayManage(topic);

    public bool MayManage(string topicOrGroup) => IsRoot || _grants!.AllowManaging(NamedPermissions.ManagementOf(topicOrGroup));

    /// <summary>The part of managing that destroys nothing, and that a permission for all keys therefore includes.</summary>
    public bool MayCreate(string topicOrGroup) => May(KeyAccess.Write, NamedPermissions.ManagementOf(topicOrGroup));

    public bool MayTransact(string id) => May(KeyAccess.Write, NamedPermissions.Named($"+transactions/{id}"));

    public bool MayReadAllTopics() => May(KeyAccess.Read, NamedPermissions.AllUnder("+topics/"));

    public bool MayConsume(string topic, string group) =>
        MayRead(topic) && May(KeyAccess.Write, NamedPermissions.Named($"+groups/{topic}/{group}"));

    /// <summary>
    /// Any member can assign the others' partitions, so it needs permission for the topics of all of them. Members that are not
    /// consumers, such as Kafka Connect's workers, name no topics, so their group needs a permission of its own.
    /// </summary>
    public void RequireMembership(string group, string protocolType, IEnumerable<KafkaMember> members)
    {
        if (!IsRoot && !members.All(MayJoin))
        {
            throw new KafkaException(KafkaError.GroupAuthorizationFailed, $"the user may not be a member of group '{group}'");
        }

        bool MayJoin(KafkaMember member) => ConsumerSubscription.IsPermitted(member, protocolType, topic => MayConsume(topic, group))
            || (protocolType != "consumer" && MayCreate(group));
    }

    public void RequireManager(string topic, bool isNew)
    {
        if (isNew ? !MayCreate(topic) : !MayManage(topic))
        {
            throw new KafkaException(KafkaError.TopicAuthorizationFailed, $"it needs write permission for +manage/{topic}");
        }
    }

    private bool May(KeyAccess access, KeyRange names) => IsRoot || _grants!.Allow(access, names);
}
