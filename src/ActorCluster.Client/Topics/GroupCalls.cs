using System.Text.Json;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Topics;

/// <summary>A member's calls over gRPC, or over HTTP where the protocol lacks the method.</summary>
internal sealed class GroupCalls(ClusterCalls calls, string topic, string group, string member) : IGroupCalls
{
    private readonly string _path = TopicsClient.PathOf(topic, group);
    private readonly Attempts _polls = new(calls, Repetition.Idempotent) { Waits = true };

    public ClusterCalls Cluster => calls;

    public string Topic => topic;

    public string Group => group;

    public string Member => member;

    public ValueSerializer Values => calls.Values;

    public FaultInjector? Faults => calls.Faults;

    public bool OnePerKey { get; init; }

    public bool MayCreate { get; init; } = true;

    /// <summary>How long an exclusive member may hold its events; null: the node's setting.</summary>
    public TimeSpan? RedeliverAfter { get; init; }

    /// <summary>Receives over HTTP alone, and gives each event's whole JSON as its data, for a member that prints it.</summary>
    public bool IsVerbatim { get; init; }

    /// <summary>Where a new group begins; null: at the first event. Only HTTP has this field.</summary>
    public string? From { get; init; }

    /// <remarks>
    /// A lost response may have held events: the next attempt rejoins, and gets them again at once. After other failures it does not,
    /// because a rejoin also takes back the events that the application is still working on.
    /// </remarks>
    public async Task<P.ReceiveResponse> ReceiveAsync(int max, bool isFirst, CancellationToken cancellation)
    {
        var attempts = 0;
        var response = await _polls.RunAsync(node => AskAsync(node, RequestOf(max, isFirst, attempts++)), cancellation)
            .ConfigureAwait(false);
        await PauseAsync(response.NoLeader, isBusy: false, cancellation).ConfigureAwait(false);
        return response;

        Task<P.ReceiveResponse> AskAsync(NodeCalls node, P.ReceiveRequest request) => IsVerbatim || From is not null
            ? PostAsync(node, request, cancellation)
            : node.CallAsync(TopicMethods.Receive, request, P.ReceiveResponse.Parser, level: null, cancellation);
    }

    /// <summary>Asks again for the event that a commit with this ticket may have brought.</summary>
    public Task<P.ReceiveResponse> ReceiveAgainAsync(long ticket, CancellationToken cancellation)
    {
        var request = new P.ReceiveRequest { Topic = topic, Group = group, Member = member, Credit = 1, Ticket = ticket };
        return calls.CallAsync(TopicMethods.Receive, request, P.ReceiveResponse.Parser, Repetition.Idempotent, cancellation);
    }

    public async Task<IReadOnlyList<long>> SettleAsync(SettleRequest settle, CancellationToken cancellation)
    {
        if (settle.Verb == SettleVerb.Complete)
        {
            return await CompleteAsync(settle, cancellation).ConfigureAwait(false);
        }

        return NotHeldIn(await calls.SendAsync(Post(settle), Repetition.Idempotent, cancellation).ConfigureAwait(false));
    }

    public Task LeaveAsync(CancellationToken cancellation) =>
        (calls with { OnRetry = null }).SendAsync(Post("leave", new { member }), Repetition.Idempotent, cancellation);

    public async Task<IReadOnlyList<P.Event>> FetchAsync(int max, CancellationToken cancellation)
    {
        var attempts = 0;
        var response = await _polls.RunAsync(node => node.SendAsync(Next(), cancellation), cancellation).ConfigureAwait(false);
        await PauseAsync(response.TryGetProperty("noLeader", out _), response.Text("busyWith") is not null, cancellation)
            .ConfigureAwait(false);
        return [.. EventsIn(response)];

        // A repeated request does not wait: the time for repetitions would pass at a node that is well.
        ApiRequest Next() => Fetch(max, RedeliverAfter, attempts++ == 0 ? calls.WaitMs(BatchRules.Wait) : 0);
    }

    public async Task<long> AcknowledgeAsync(long offset, CancellationToken cancellation)
    {
        var response = await calls.SendAsync(Post("ack", new { member, offset }), Repetition.Idempotent, cancellation)
            .ConfigureAwait(false);
        return response.Optional("position")?.GetInt64() ?? offset;
    }

    public Task ReleaseAsync(CancellationToken cancellation) =>
        calls.NodeAt(calls.Cursor).SendAsync(Fetch(max: 1, TimeSpan.FromMilliseconds(1), waitMs: 0), cancellation);

    public async Task<bool> ExistsAsync(CancellationToken cancellation)
    {
        var response = await calls.NodeAt(calls.Cursor).SendAsync(new(HttpMethod.Get, _path), cancellation).ConfigureAwait(false);
        return response.Optional("exists")?.GetBoolean() ?? true;
    }

    public string? CodeOf(Exception failure) => failure switch
    {
        ActorClusterException refused => refused.Code,
        CallFailedException refused => refused.Code,
        ObjectDisposedException => ErrorCodes.Unavailable,
        _ => null,
    };

    public Exception NotHeld(long offset) => new ActorClusterException(ErrorCodes.Conflict, BatchRules.NotHeld(member, offset));

    private static IReadOnlyList<long> NotHeldIn(JsonElement response) => response.Optional("notHeld")?.Deserialize<long[]>() ?? [];

    private async Task<IReadOnlyList<long>> CompleteAsync(SettleRequest settle, CancellationToken cancellation)
    {
        var request = new P.AcknowledgeRequest { Topic = topic, Group = group, Member = member, Generation = settle.Generation };
        request.Offsets.Add(settle.Offsets);
        var response = await calls
            .CallAsync(TopicMethods.Acknowledge, request, P.AcknowledgeResponse.Parser, Repetition.Idempotent, cancellation)
            .ConfigureAwait(false);
        return response.NotHeld;
    }

    private async Task<P.ReceiveResponse> PostAsync(NodeCalls node, P.ReceiveRequest request, CancellationToken cancellation)
    {
        var body = new { member, max = request.Credit, request.Rejoin, request.Create, request.WaitMs, request.OnePerKey, From };
        var response = await node.SendAsync(Post("receive", body), cancellation).ConfigureAwait(false);
        return new()
        {
            Generation = response.GetProperty("generation").GetInt64(),
            RedeliverAfterMs = response.GetProperty("redeliverAfterMs").GetInt64(),
            Events = { EventsIn(response) },
            NoLeader = response.TryGetProperty("noLeader", out _),
        };
    }

    private IEnumerable<P.Event> EventsIn(JsonElement response) =>
        response.GetProperty("events").EnumerateArray().Select(json => IsVerbatim ? EventWire.Verbatim(json) : EventWire.EventOf(json));

    private Task PauseAsync(bool hasNoLeader, bool isBusy, CancellationToken cancellation)
    {
        if (hasNoLeader)
        {
            _polls.LeaveLeaderlessNode();
        }

        return hasNoLeader || isBusy ? Task.Delay(BatchRules.RetryPause, cancellation) : Task.CompletedTask;
    }

    private P.ReceiveRequest RequestOf(int credit, bool isFirst, int earlierAttempts) => new()
    {
        Topic = topic,
        Group = group,
        Member = EventWire.Checked(member),
        Credit = credit,
        Rejoin = isFirst || _polls.MayBeDone,
        Create = isFirst && MayCreate,
        OnePerKey = OnePerKey,

        // A repeated request hardly waits: the time for repetitions would pass at a node that is well. With 0 it would need a leader.
        WaitMs = isFirst || _polls.MayBeDone ? 0 : earlierAttempts > 0 ? 1 : calls.WaitMs(BatchRules.Wait),
    };

    private ApiRequest Fetch(int max, TimeSpan? hold, int waitMs) =>
        Post("fetch", new { member = EventWire.Checked(member), max, redeliverAfterMs = (long?)hold?.TotalMilliseconds, waitMs });

    private ApiRequest Post(SettleRequest settle) => Post(
        JsonNamingPolicy.KebabCaseLower.ConvertName(settle.Verb.ToString()),
        new { member, settle.Generation, settle.Offsets, settle.Reason, settle.DelayMs, settle.Deliveries });

    private ApiRequest Post(string verb, object body) => new(HttpMethod.Post, $"{_path}/{verb}", Json.Lenient(body));
}
