using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client;

/// <content>Batches, shared groups, and the settings of topics and groups. Failures are an <see cref="ActorClusterException"/>.</content>
internal sealed partial class TopicsClient
{
    internal ClusterCalls Calls => _calls;

    /// <summary>Receives the path of a request that changed settings, and each warning of the node about it.</summary>
    internal Action<string, string>? Warn { get; set; }

    /// <inheritdoc />
    public async Task<IReadOnlyList<PublishedBatch>> PublishAllAsync(
        IReadOnlyList<EventBatch> batches, CancellationToken cancellationToken = default)
    {
        batches = Written(batches);
        if (batches is [var only])
        {
            return [await PublishBatchAsync(only, cancellationToken).ConfigureAwait(false)];
        }

        await BatchClaims.RequireAsync(_calls, batches, cancellationToken).ConfigureAwait(false);
        var request = new ApiRequest(HttpMethod.Post, "/v1/events", PublishBodies.Of(batches)) { IsNewData = true };
        var answer = await _calls.SendAsync(request, PublishBodies.RepetitionOf(batches), cancellationToken).ConfigureAwait(false);
        return answer.Read<PublishedBatch[]>("batches");
    }

    /// <inheritdoc />
    public async Task<bool> PutAndPublishAsync(
        Bytes key, Bytes value, long version, IReadOnlyList<EventBatch> batches, CancellationToken cancellationToken = default)
    {
        var command = PublishBodies.Transaction(key, value, version, Written(batches));
        await BatchClaims.RequireAsync(_calls, batches, cancellationToken).ConfigureAwait(false);
        return PublishBodies.HasSucceeded(await ExecuteAsync(command, cancellationToken).ConfigureAwait(false));
    }

    /// <inheritdoc />
    public IAsyncEnumerable<Event> SubscribeFromAsync(string topic, TopicStart from, CancellationToken cancellationToken = default) =>
        new ScopedSequence<Event>(FollowFromStartAsync(topic, from, cancellationToken));

    private async IAsyncEnumerable<Event> FollowFromStartAsync(
        string topic, TopicStart from, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var offset = from == TopicStart.First ? 0 : await OffsetAsync(topic, from, cancellationToken).ConfigureAwait(false);
        await foreach (var next in FollowAsync(topic, offset, cancellationToken).ConfigureAwait(false))
        {
            yield return next;
        }
    }

    /// <inheritdoc />
    public IAsyncEnumerable<ReceivedEvent> ReceiveAsync(
        string topic, string group, string? member = null, CancellationToken cancellationToken = default) =>
        ReceiveAsync(topic, group, BatchRules.DefaultMaxEvents, member, cancellationToken);

    /// <inheritdoc />
    [OverloadResolutionPriority(-1)]
    public IAsyncEnumerable<ReceivedEvent> ReceiveAsync(
        string topic, string group, int maxEvents, string? member = null, CancellationToken cancellationToken = default) =>
        new EachLoop<ReceivedEvent>(() =>
        {
            var calls = new GroupCalls(_calls.Bound(), topic, group, member ?? $"{Environment.MachineName}-{Guid.NewGuid():N}");
            return new GroupReceiver(calls, _calls.Time, () => maxEvents).ReceiveAsync(cancellationToken);
        });

    /// <inheritdoc />
    public Task ConfigureAsync(string topic, TopicSettings settings, CancellationToken cancellationToken = default) =>
        SetAsync(HttpMethod.Put, PathOf(topic), settings, cancellationToken);

    /// <inheritdoc />
    public Task UpdateAsync(string topic, TopicSettings settings, CancellationToken cancellationToken = default) =>
        SetAsync(HttpMethod.Patch, PathOf(topic), settings, cancellationToken);

    /// <inheritdoc />
    public Task<IReadOnlyList<TopicSummary>> ListAsync(CancellationToken cancellationToken = default) =>
        ReadAsync<IReadOnlyList<TopicSummary>>("/v1/topics", "topics", cancellationToken);

    /// <inheritdoc />
    public Task DeleteAsync(string topic, CancellationToken cancellationToken = default) =>
        _calls.SendAsync(new ApiRequest(HttpMethod.Delete, PathOf(topic)), Repetition.OnlyIfNotDone, cancellationToken);

    /// <inheritdoc />
    public Task AbortTransactionAsync(string topic, string transactionalId, CancellationToken cancellationToken = default) => SendAsync(
        HttpMethod.Post, $"{PathOf(topic)}/transactions/abort", new { id = transactionalId }, Repetition.OnlyIfNotDone, cancellationToken);

    /// <inheritdoc />
    public Task ConfigureGroupAsync(
        string topic, string group, GroupSettings settings, TopicStart from = default, CancellationToken cancellationToken = default) =>
        SetAsync(HttpMethod.Put, $"{PathOf(topic, group)}?from={from.InQuery}", WithEnumNumbers(topic, settings), cancellationToken);

    /// <inheritdoc />
    public Task UpdateGroupAsync(
        string topic, string group, GroupSettings settings, TopicStart from = default, CancellationToken cancellationToken = default) =>
        SetAsync(HttpMethod.Patch, $"{PathOf(topic, group)}?from={from.InQuery}", WithEnumNumbers(topic, settings), cancellationToken);

    /// <inheritdoc />
    public Task<IReadOnlyList<GroupSummary>> ListGroupsAsync(string topic, CancellationToken cancellationToken = default) =>
        ReadAsync<IReadOnlyList<GroupSummary>>($"{PathOf(topic)}/groups", "groups", cancellationToken);

    /// <inheritdoc />
    public Task SeekAsync(string topic, string group, TopicStart to, CancellationToken cancellationToken = default) =>
        SendAsync(HttpMethod.Post, $"{PathOf(topic, group)}/seek", new { to = to.ToString() }, Repetition.OnlyIfNotDone, cancellationToken);

    /// <inheritdoc />
    public Task PauseGroupAsync(string topic, string group, CancellationToken cancellationToken = default) =>
        _calls.SendAsync(new ApiRequest(HttpMethod.Post, $"{PathOf(topic, group)}/pause"), Repetition.Idempotent, cancellationToken);

    /// <inheritdoc />
    public Task ResumeGroupAsync(string topic, string group, CancellationToken cancellationToken = default) =>
        _calls.SendAsync(new ApiRequest(HttpMethod.Post, $"{PathOf(topic, group)}/resume"), Repetition.Idempotent, cancellationToken);

    /// <inheritdoc />
    public Task DismissMissedAsync(string topic, string group, CancellationToken cancellationToken = default) =>
        _calls.SendAsync(new ApiRequest(HttpMethod.Post, $"{PathOf(topic, group)}/dismiss"), Repetition.Idempotent, cancellationToken);

    /// <inheritdoc />
    public async Task<int> RedriveAsync(
        string topic, string group, IReadOnlyList<long>? offsets = null, bool discard = false,
        CancellationToken cancellationToken = default)
    {
        var path = $"{PathOf(topic, group)}/redrive";
        var answer = await SendAsync(HttpMethod.Post, path, new { offsets, discard }, Repetition.OnlyIfNotDone, cancellationToken)
            .ConfigureAwait(false);
        return answer.GetProperty("count").GetInt32();
    }

    /// <inheritdoc />
    public Task DeleteGroupAsync(string topic, string group, CancellationToken cancellationToken = default) =>
        _calls.SendAsync(new ApiRequest(HttpMethod.Delete, PathOf(topic, group)), Repetition.OnlyIfNotDone, cancellationToken);

    internal Task<JsonElement> ExecuteAsync(object command, CancellationToken cancellation) =>
        SendAsync(HttpMethod.Post, "/v1/commands", command, Repetition.OnlyIfNotDone, cancellation);

    internal Task<long> OffsetAsync(string topic, TopicStart from, CancellationToken cancellation) =>
        ReadAsync<long>($"{PathOf(topic)}/offset?from={from.InQuery}", "offset", cancellation);

    /// <summary>Tells the group which events a member wants.</summary>
    internal Task DeclareAsync(string topic, string group, MemberDeclaration declaration, CancellationToken cancellation) =>
        SendAsync(HttpMethod.Post, $"{PathOf(topic, group)}/declare", declaration, Repetition.Idempotent, cancellation);

    internal static string PathOf(string topic, string group) => $"{PathOf(topic)}/groups/{ApiRequest.Escape("group", group)}";

    private GroupSettings WithEnumNumbers(string topic, GroupSettings settings) => settings is { Filter: { } filter }
        ? settings with { Filter = new EnumConditions(_calls.Values).AddNumbers(filter, DeclaredTopic.LoadedClassesOf(topic)) }
        : settings;

    private async Task SetAsync(HttpMethod method, string path, object settings, CancellationToken cancellationToken)
    {
        var response = await SendAsync(method, path, settings, Repetition.Idempotent, cancellationToken).ConfigureAwait(false);
        foreach (var warning in response.Optional("warnings")?.Read<string[]>() ?? [])
        {
            Warn?.Invoke(path, warning);
        }
    }

    private async Task<PublishedBatch> PublishBatchAsync(EventBatch batch, CancellationToken cancellationToken)
    {
        var request = EventWire.RequestOf(batch);
        PublishCall.AddTrace(request);
        var answer = await SendAsync(_calls, request, PublishBodies.RepetitionOf([batch]), cancellationToken).ConfigureAwait(false);
        return new(answer.FirstOffset, answer.LastOffset, answer.Duplicates);
    }

    private static async Task<P.PublishResponse> SendAsync(
        ClusterCalls calls, P.PublishRequest request, Repetition repetition, CancellationToken token)
    {
        var attempts = new Attempts(calls, repetition) { Call = PublishCall.RouteOf(request.Topic) };
        await WriteClaims.RequireAsync(calls, request.Topic, claims: false, token).ConfigureAwait(false);
        return await attempts.RunAsync(node => node.PublishAsync(request, token), token).ConfigureAwait(false);
    }

    private Task<JsonElement> SendAsync(
        HttpMethod method, string path, object body, Repetition repetition, CancellationToken cancellation) =>
        _calls.SendAsync(new ApiRequest(method, path, Json.Lenient(body)), repetition, cancellation);

    private async Task<T> ReadAsync<T>(string path, string field, CancellationToken cancellation) =>
        (await _calls.GetAsync(path, cancellation).ConfigureAwait(false)).Read<T>(field);
}
