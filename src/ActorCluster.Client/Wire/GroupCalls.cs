using System.Text.Json;
using ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Wire;

/// <summary>The requests by which one member of a consumer group waits for events.</summary>
/// <param name="calls">The cluster.</param>
/// <param name="path">The route of the group.</param>
/// <param name="member">The member's name.</param>
internal sealed class GroupCalls(ClusterCalls calls, string path, string member)
{
    /// <summary>How long one request waits for events.</summary>
    public static readonly TimeSpan Wait = TimeSpan.FromSeconds(20);

    /// <summary>Before a member asks again, if the group is busy or the node knows no leader.</summary>
    public static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(200);

    private readonly Attempts _attempts = new(calls, Repetition.Idempotent) { Waits = true };

    public bool OnePerKey { get; init; }

    public bool MayCreate { get; init; } = true;

    /// <summary>
    /// Gets the next events of a member that shares the group, or after a while none. A lost response may have held events: the next
    /// attempt rejoins, and gets them again at once. After other failures it does not, because a rejoin also takes back the events that
    /// the application is still working on.
    /// </summary>
    /// <param name="max">The most events.</param>
    /// <param name="isFirst">The member joins, and creates the group if it is missing.</param>
    /// <param name="from">Where a new group begins; null: at the first event.</param>
    /// <param name="cancellation">Gives up.</param>
    public Task<JsonElement> ReceiveAsync(int max, bool isFirst, string? from, CancellationToken cancellation)
    {
        var attempts = 0;
        return PollAsync(() => Receive(RequestOf(max, isFirst, attempts++), from), cancellation);
    }

    /// <summary>The same over gRPC. A node without that is asked over HTTP, and its response converted.</summary>
    public async Task<ReceiveResponse> ReceiveAsync(
        (string Topic, string Group) names, int credit, bool isFirst, Func<JsonElement, ReceiveResponse> convert, CancellationToken stop)
    {
        var attempts = 0;
        var response = await _attempts.RunAsync(AskAsync, stop).ConfigureAwait(false);
        await PauseAsync(response.NoLeader, isBusy: false, stop).ConfigureAwait(false);
        return response;

        Task<ReceiveResponse> AskAsync(NodeCalls node)
        {
            var request = RequestOf(credit, isFirst, attempts++);
            (request.Topic, request.Group) = names;
            return node.Topics.CallAsync(
                () => node.CallAsync(TopicMethods.Receive, request, ReceiveResponse.Parser, level: null, stop),
                async () => convert(await node.SendAsync(Receive(request, from: null), stop).ConfigureAwait(false)));
        }
    }

    /// <summary>
    /// Gets the next events of an exclusive member, or after a while none. The same name gets the same events again until they are
    /// acknowledged, so that a lost response does no harm.
    /// </summary>
    /// <param name="max">The most events.</param>
    /// <param name="redeliverAfter">How long the member may hold them; null: the node's setting.</param>
    /// <param name="cancellation">Gives up.</param>
    public Task<JsonElement> FetchAsync(int max, TimeSpan? redeliverAfter, CancellationToken cancellation)
    {
        // A repeated request does not wait: the time for repetitions would pass at a node that is well.
        var attempts = 0;
        return PollAsync(() => Fetch(max, redeliverAfter, attempts++ == 0 ? calls.WaitMs(Wait) : 0), cancellation);
    }

    /// <summary>Moves the position of the group, for an exclusive member.</summary>
    public Task<JsonElement> AcknowledgeAsync(long offset, CancellationToken cancellation) =>
        calls.SendAsync(Post("ack", writer => writer.WriteNumber("offset", offset)), Repetition.Idempotent, cancellation);

    /// <summary>The request that frees the events of an exclusive member: it fetches them again for a moment only.</summary>
    public ApiRequest Release() => Fetch(max: 1, TimeSpan.FromMilliseconds(1), waitMs: 0);

    private async Task<JsonElement> PollAsync(Func<ApiRequest> request, CancellationToken cancellation)
    {
        var response = await _attempts.RunAsync(node => node.SendAsync(request(), cancellation), cancellation).ConfigureAwait(false);
        var isBusy = response.TryGetProperty("busyWith", out var other) && other.ValueKind == JsonValueKind.String;
        await PauseAsync(response.TryGetProperty("noLeader", out _), isBusy, cancellation).ConfigureAwait(false);
        return response;
    }

    private Task PauseAsync(bool hasNoLeader, bool isBusy, CancellationToken cancellation)
    {
        if (hasNoLeader)
        {
            _attempts.LeaveLeaderlessNode();
        }

        return hasNoLeader || isBusy ? Task.Delay(RetryPause, cancellation) : Task.CompletedTask;
    }

    private ReceiveRequest RequestOf(int credit, bool isFirst, int earlierAttempts) => new()
    {
        Member = member,
        Credit = credit,
        Rejoin = isFirst || _attempts.MayBeDone,
        Create = isFirst && MayCreate,
        OnePerKey = OnePerKey,

        // A repeated request hardly waits: the time for repetitions would pass at a node that is well. With 0 it would need a leader.
        WaitMs = isFirst || _attempts.MayBeDone ? 0 : earlierAttempts > 0 ? 1 : calls.WaitMs(Wait),
    };

    private ApiRequest Receive(ReceiveRequest request, string? from) => Post("receive", writer =>
    {
        writer.WriteNumber("max", request.Credit);
        writer.WriteBoolean("rejoin", request.Rejoin);
        writer.WriteBoolean("create", request.Create);
        writer.WriteNumber("waitMs", request.WaitMs);
        writer.WriteBoolean("onePerKey", request.OnePerKey);
        if (from is not null)
        {
            writer.WriteText("from", from);
        }
    });

    private ApiRequest Fetch(int max, TimeSpan? redeliverAfter, int waitMs) => Post("fetch", writer =>
    {
        writer.WriteNumber("max", max);
        if (redeliverAfter is { } hold)
        {
            writer.WriteNumber("redeliverAfterMs", (long)hold.TotalMilliseconds);
        }

        writer.WriteNumber("waitMs", waitMs);
    });

    private ApiRequest Post(string verb, Action<Utf8JsonWriter> write) => new(HttpMethod.Post, $"{path}/{verb}", Json.Write(writer =>
    {
        writer.WriteText("member", member);
        write(writer);
    }));
}
