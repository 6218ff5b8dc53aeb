using System.Text.Json;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Administration;

/// <inheritdoc />
internal sealed class SpacesClient(ClusterCalls calls) : ISpacesClient
{
    private const string ClusterPause = "/v1/cluster/pause";

    public Task<SpaceSummary> CreateAsync(
        string name, int replicas = 3, long quotaBytes = 0, CancellationToken cancellationToken = default) =>
        CreateAsync(name, new NewSpaceBody(replicas, quotaBytes), cancellationToken);

    public async Task<SpaceSummary> CreateAsync(string name, NewSpaceBody settings, CancellationToken cancellation)
    {
        var created = await PutAsync(PathOf(name), settings, cancellation).ConfigureAwait(false);
        return SummaryOf(created.Read<SpaceReply>());
    }

    public async Task<IReadOnlyList<SpaceSummary>> ListAsync(CancellationToken cancellationToken = default) =>
        [.. (await ListInDetailAsync(cancellationToken).ConfigureAwait(false)).Select(SummaryOf)];

    public async Task<IReadOnlyList<SpaceReply>> ListInDetailAsync(CancellationToken cancellation) =>
        (await calls.GetAsync("/v1/spaces", cancellation).ConfigureAwait(false)).Read<SpaceList>().Spaces;

    public Task SetQuotaAsync(string name, long quotaBytes, CancellationToken cancellationToken = default) =>
        PutAsync($"{PathOf(name)}/quota", new QuotaBody(quotaBytes), cancellationToken);

    public Task SetRateLimitAsync(string name, SpaceRateLimit limit, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(limit);
        return PutAsync($"{PathOf(name)}/rate-limit", limit, cancellationToken);
    }

    public Task<bool> DeleteAsync(string name, CancellationToken cancellationToken = default) =>
        calls.DeleteAsync(PathOf(name), cancellationToken);

    public async Task<SpaceDeleted> DeleteInDetailAsync(string name, bool isDryRun, CancellationToken cancellation)
    {
        var request = new ApiRequest(HttpMethod.Delete, PathOf(name) + (isDryRun ? "?dryRun=true" : ""));
        return (await calls.SendAsync(request, Repetition.OnlyIfNotDone, cancellation).ConfigureAwait(false)).Read<SpaceDeleted>();
    }

    public async Task<SpaceSummary> RestoreAsync(
        string name, Stream backup, SpaceRestoreOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(backup);
        options ??= new();
        var path = $"{PathOf(name)}/restore?replace={options.Replace}&paused={options.Paused ?? true}"
            + (options.FromSpace is { } source ? $"&fromSpace={Uri.EscapeDataString(source)}" : "")
            + (options.ExtractOf is { } original ? $"&extractOf={Uri.EscapeDataString(original)}" : "")
            + GoneParameter(options.GoneNodes)
            + (options.Replicas is { } replicas ? $"&replicas={replicas}" : "")
            + (options.RateLimit?.WritesPerSecond is { } writes ? $"&writesPerSecond={writes}" : "")
            + (options.RateLimit?.BytesPerSecond is { } bytes ? $"&bytesPerSecond={bytes}" : "")
            + (options.QuotaBytes is { } quota ? $"&quotaBytes={quota}" : "");
        var request = new ApiRequest(HttpMethod.Post, path) { Upload = new(backup) };
        var restored = await calls.SendAsync(request, Repetition.OnlyIfNotDone, cancellationToken).ConfigureAwait(false);
        return SummaryOf(restored.Read<SpaceReply>());
    }

    public async Task<SpaceRebuild> RebuildAsync(
        string name, bool dryRun = false, IReadOnlyList<string>? goneNodes = null, CancellationToken cancellationToken = default)
    {
        var path = $"{PathOf(name)}/rebuild?dryRun={dryRun}{GoneParameter(goneNodes)}";
        var request = new ApiRequest(HttpMethod.Post, path);
        return (await calls.SendAsync(request, Repetition.OnlyIfNotDone, cancellationToken).ConfigureAwait(false)).Read<SpaceRebuild>();
    }

    public Task<PauseStatus> PauseAsync(string name, CancellationToken cancellationToken = default) =>
        CallPauseAsync(HttpMethod.Put, $"{PathOf(name)}/pause", cancellationToken);

    public Task<PauseStatus> ResumeAsync(string name, CancellationToken cancellationToken = default) =>
        CallPauseAsync(HttpMethod.Delete, $"{PathOf(name)}/pause", cancellationToken);

    public Task<PauseStatus> PauseClusterAsync(CancellationToken cancellationToken = default) =>
        CallPauseAsync(HttpMethod.Put, ClusterPause, cancellationToken);

    public Task<PauseStatus> ResumeClusterAsync(CancellationToken cancellationToken = default) =>
        CallPauseAsync(HttpMethod.Delete, ClusterPause, cancellationToken);

    public Task<PauseStatus> GetPausesAsync(CancellationToken cancellationToken = default) =>
        CallPauseAsync(HttpMethod.Get, ClusterPause, cancellationToken);

    public Task DrainAsync(string member, CancellationToken cancellationToken = default) =>
        calls.SendAsync(new(HttpMethod.Put, DrainOf(member)), Repetition.Idempotent, cancellationToken);

    public Task CancelDrainAsync(string member, CancellationToken cancellationToken = default) =>
        calls.SendAsync(new(HttpMethod.Delete, DrainOf(member)), Repetition.Idempotent, cancellationToken);

    public Task SpreadTopicAsync(
        string topic, int partitions, IReadOnlyList<string> spaces, CancellationToken cancellationToken = default) =>
        PutAsync($"/v1/topics/{ApiRequest.Escape("topic", topic)}/spread", new SpreadBody(partitions, spaces), cancellationToken);

    public Task AddForwardAsync(TopicForward rule, bool fromFirst = false, CancellationToken cancellationToken = default) =>
        PutAsync(PathOf(rule), new ForwardBody(fromFirst), cancellationToken);

    public async Task<IReadOnlyList<TopicForward>> ListForwardsAsync(CancellationToken cancellationToken = default) =>
        (await calls.GetAsync("/v1/forwards", cancellationToken).ConfigureAwait(false)).Read<TopicForward[]>("forwards");

    public Task<bool> DeleteForwardAsync(TopicForward rule, CancellationToken cancellationToken = default) =>
        calls.DeleteAsync(PathOf(rule), cancellationToken);

    private static SpaceSummary SummaryOf(SpaceReply space) => new(
        space.Name, Json.ParseWord<SpaceState>(space.State), space.QuotaBytes, space.Bytes, space.Leader,
        [.. space.Replicas.Select(replica => replica.Node)], space.Warnings)
    {
        IsPaused = space.IsPaused,
        RateLimit = space is { WritesPerSecond: 0, BytesPerSecond: 0 } ? null : new(space.WritesPerSecond, space.BytesPerSecond),
    };

    private static string PathOf(string space) => $"/v1/spaces/{ApiRequest.Escape("space", space)}";

    private static string GoneParameter(IReadOnlyList<string>? nodes) =>
        nodes is { Count: > 0 } ? $"&gone={Uri.EscapeDataString(string.Join(',', nodes))}" : "";

    private static string DrainOf(string member) => $"/v1/members/{ApiRequest.Escape("member", member)}/drain";

    private static string PathOf(TopicForward rule) => $"/v1/topics/{ApiRequest.Escape("topic", rule.Topic)}/forwards/"
        + $"{ApiRequest.Escape("space", rule.SourceSpace)}/{ApiRequest.Escape("topic", rule.SourceTopic)}";

    private async Task<PauseStatus> CallPauseAsync(HttpMethod method, string path, CancellationToken cancellation) =>
        (await calls.SendAsync(new(method, path), Repetition.Idempotent, cancellation).ConfigureAwait(false)).Read<PauseStatus>();

    private Task<JsonElement> PutAsync(string path, object body, CancellationToken cancellation) =>
        calls.SendAsync(new(HttpMethod.Put, path, Json.Lenient(body)), Repetition.Idempotent, cancellation);
}
