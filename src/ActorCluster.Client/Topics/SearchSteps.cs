using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Topics;

/// <summary>Searches a topic over HTTP. Every step is linearizable, so the next one can go to another node.</summary>
internal sealed class SearchSteps(ClusterCalls calls, string topic, EventSearch search)
{
    public const int EventsPerPage = 500;

    public async IAsyncEnumerable<EventSearchPage> PagesAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var cursor = search.Cursor;
        do
        {
            cancellation.ThrowIfCancellationRequested();
            var json = await StepAsync(cursor, EventsPerPage, cancellation).ConfigureAwait(false);
            cursor = json.Text("cursor");
            yield return new()
            {
                Events = [.. json.GetProperty("events").EnumerateArray().Select(EventOf)],
                Scanned = json.Read<long>("scanned"),
                Remaining = json.Read<long>("remaining"),
                Cursor = cursor,
                Lost = json.Read<long>("lost"),
                Warnings = json.Read<string[]>("warnings"),
            };
        }
        while (cursor is not null);
    }

    public Task<JsonElement> StepAsync(string? cursor, int maxEvents, CancellationToken cancellation)
    {
        var waits = search.Follow && cursor is not null;
        (string Name, object? Value)[] parameters =
        [
            ("text", search.Text),
            ("key", search.Key),
            ("keyPrefix", search.Filter?.KeyPrefix),
            .. (search.Filter?.Types ?? []).Select(type => ("type", type)),
            .. (search.Filter?.Where ?? []).Select(condition => ("where", condition)),
            ("since", search.Since?.ToString("O", CultureInfo.InvariantCulture)),
            ("until", search.Until?.ToString("O", CultureInfo.InvariantCulture)),
            ("producerTime", search.UseProducerTime),
            ("from", search.FromOffset),
            ("to", search.ToOffset),
            ("backwards", search.Backwards),
            ("follow", search.Follow),
            ("waitMs", waits ? calls.WaitMs(BatchRules.Wait) : null),
            ("max", maxEvents),
            ("cursor", cursor),
        ];
        var query = parameters.Where(each => each.Value is not (null or false))
            .Select(each => $"{each.Name}={Uri.EscapeDataString(Convert.ToString(each.Value, CultureInfo.InvariantCulture)!)}");
        var request = new ApiRequest(HttpMethod.Get, $"{TopicsClient.PathOf(topic)}/search?{string.Join('&', query)}");
        return calls.SendAsync(request, new Attempts(calls, Repetition.Read) { Waits = waits }, cancellation);
    }

    private FoundEvent EventOf(JsonElement json)
    {
        var kafka = json.Optional("kafka");
        return new(EventWire.EventOf(json))
        {
            Values = calls.Values,
            Partition = kafka?.Read<int>("partition"),
            PartitionOffset = kafka?.Read<long>("offset"),
            TimestampUnixMs = kafka?.Read<long>("timestamp"),
        };
    }
}
