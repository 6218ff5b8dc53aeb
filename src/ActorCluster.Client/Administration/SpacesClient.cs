using System.Text.Json;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Administration;

/// <inheritdoc />
internal sealed class SpacesClient(ClusterCalls calls) : ISpacesClient
{
    public async Task<SpaceSummary> CreateAsync(
        string name, int replicas = 3, long quotaBytes = 0, CancellationToken cancellationToken = default)
    {
        var body = Json.Write(json =>
        {
            json.WriteNumber("replicas", replicas);
            json.WriteNumber("quotaBytes", quotaBytes);
        });
        return SummaryOf(await PutAsync(PathOf(name), body, cancellationToken).ConfigureAwait(false));
    }

    public async Task<IReadOnlyList<SpaceSummary>> ListAsync(CancellationToken cancellationToken = default)
    {
        var all = await calls.GetAsync("/v1/spaces", cancellationToken).ConfigureAwait(false);
        return [.. all.GetProperty("spaces").EnumerateArray().Select(SummaryOf)];
    }

    public Task SetQuotaAsync(string name, long quotaBytes, CancellationToken cancellationToken = default) =>
        PutAsync($"{PathOf(name)}/quota", Json.Write(json => json.WriteNumber("quotaBytes", quotaBytes)), cancellationToken);

    public Task<bool> DeleteAsync(string name, CancellationToken cancellationToken = default) =>
        calls.DeleteAsync(PathOf(name), cancellationToken);

    public Task DrainAsync(string member, CancellationToken cancellationToken = default) =>
        calls.SendAsync(new(HttpMethod.Put, DrainOf(member)), Repetition.Idempotent, cancellationToken);

    public Task CancelDrainAsync(string member, CancellationToken cancellationToken = default) =>
        calls.SendAsync(new(HttpMethod.Delete, DrainOf(member)), Repetition.Idempotent, cancellationToken);

    public Task SpreadTopicAsync(string topic, int partitions, IReadOnlyList<string> spaces, CancellationToken cancellationToken = default)
    {
        var body = Json.Write(json =>
        {
            json.WriteNumber("partitions", partitions);
            json.WriteStartArray("spaces");
            spaces.ToList().ForEach(json.WriteStringValue);
            json.WriteEndArray();
        });
        return PutAsync($"/v1/topics/{ApiRequest.Escape("topic", topic)}/spread", body, cancellationToken);
    }

    public Task AddForwardAsync(TopicForward rule, bool fromFirst = false, CancellationToken cancellationToken = default) =>
        PutAsync(PathOf(rule), Json.Write(json => json.WriteBoolean("fromFirst", fromFirst)), cancellationToken);

    public async Task<IReadOnlyList<TopicForward>> ListForwardsAsync(CancellationToken cancellationToken = default) =>
    [
        .. from each in (await calls.GetAsync("/v1/forwards", cancellationToken).ConfigureAwait(false))
               .GetProperty("forwards").EnumerateArray()
           select new TopicForward(each.Text("sourceSpace")!, each.Text("sourceTopic")!, each.Text("topic")!)
           {
               Position = each.GetProperty("position").GetInt64(),
           },
    ];

    public Task<bool> DeleteForwardAsync(TopicForward rule, CancellationToken cancellationToken = default) =>
        calls.DeleteAsync(PathOf(rule), cancellationToken);

    private static SpaceSummary SummaryOf(JsonElement space) => new(
        space.Text("name")!,
        space.Word<SpaceState>("state"),
        space.GetProperty("quotaBytes").GetInt64(),
        space.TryGetProperty("bytes", out var bytes) && bytes.ValueKind == JsonValueKind.Number ? bytes.GetInt64() : null,
        space.Text("leader"),
        [.. space.GetProperty("replicas").EnumerateArray().Select(replica => replica.Text("node")!)],
        [.. space.GetProperty("warnings").EnumerateArray().Select(warning => warning.GetString()!)]);

    private static string PathOf(string space) => $"/v1/spaces/{ApiRequest.Escape("space", space)}";

    private static string DrainOf(string member) => $"/v1/members/{ApiRequest.Escape("member", member)}/drain";

    private static string PathOf(TopicForward rule) => $"/v1/topics/{ApiRequest.Escape("topic", rule.Topic)}/forwards/"
        + $"{ApiRequest.Escape("space", rule.SourceSpace)}/{ApiRequest.Escape("topic", rule.SourceTopic)}";

    private Task<JsonElement> PutAsync(string path, ReadOnlyMemory<byte> body, CancellationToken cancellation) =>
        calls.SendAsync(new(HttpMethod.Put, path, body), Repetition.Idempotent, cancellation);
}
