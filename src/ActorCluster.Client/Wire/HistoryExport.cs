using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Client.Values;

namespace ActorCluster.Client.Wire;

/// <summary>Reads histories of workflows for a replay. Each becomes one line of JSON, with the Durable Task protocol's events.</summary>
internal static class HistoryExport
{
    /// <summary>A history of several pages is read again if its instance continues as new, or is rewound, between two of them.</summary>
    private const int MaxAttempts = 5;

    /// <summary>The histories of the instances that a query string of <c>/v1/workflows</c> lists, unless they are purged first.</summary>
    public static async IAsyncEnumerable<string> ListAsync(
        ClusterCalls calls, string query, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var instance in calls.ListAsync($"/v1/workflows?{query}", "workflows", cancellation).ConfigureAwait(false))
        {
            string line;
            try
            {
                line = await ReadAsync(calls, instance.Text("id")!, cancellation).ConfigureAwait(false);
            }
            catch (ActorClusterException purged) when (purged.Code == ErrorCodes.NotFound)
            {
                continue;
            }

            yield return line;
        }
    }

    public static async Task<string> ReadAsync(ClusterCalls calls, string id, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await ReadPagesAsync(calls, id, cancellation).ConfigureAwait(false);
            }
            catch (ActorClusterException replaced) when (replaced.Code == ErrorCodes.Conflict && attempt < MaxAttempts)
            {
                // The next attempt reads the new history.
            }
        }
    }

    private static async Task<string> ReadPagesAsync(ClusterCalls calls, string id, CancellationToken cancellation)
    {
        List<string> events = [];
        var path = $"/v1/workflows/{ApiRequest.Escape("workflow", id)}/export?after=";
        for (var after = ""; ;)
        {
            var page = await calls.GetAsync(path + Uri.EscapeDataString(after), cancellation).ConfigureAwait(false);
            events.AddRange(page.GetProperty("events").EnumerateArray().Select(each => each.GetRawText()));
            if (page.Text("next") is not { } next)
            {
                var isRewinding = page.GetProperty("isRewinding").GetRawText();
                var defaults = page.Optional("defaults")?.GetRawText() is { } number and not "0" ? $"\"defaults\":{number}," : "";
                return $$"""{"instanceId":"{{JsonEncodedText.Encode(id)}}","isRewinding":{{isRewinding}},{{defaults}}"events":["""
                    + string.Join(",", events) + "]}";
            }

            after = next;
        }
    }
}
