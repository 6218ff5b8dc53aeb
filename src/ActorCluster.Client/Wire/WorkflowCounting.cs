using ActorCluster.Client.Values;

namespace ActorCluster.Client.Wire;

/// <summary>Adds up the pages of <c>/v1/workflow-counts</c>.</summary>
internal static class WorkflowCounting
{
    public static async Task<SortedDictionary<string, long>> ByStatusAsync(ClusterCalls calls, string query, CancellationToken cancellation)
    {
        SortedDictionary<string, long> counts = new(StringComparer.Ordinal);
        for (var after = ""; after is not null;)
        {
            var path = $"/v1/workflow-counts?{query}&after={Uri.EscapeDataString(after)}";
            var page = await calls.GetAsync(path, cancellation).ConfigureAwait(false);
            foreach (var status in page.GetProperty("byStatus").EnumerateObject())
            {
                counts[status.Name] = counts.GetValueOrDefault(status.Name) + status.Value.GetInt64();
            }

            after = page.Text("next");
        }

        return counts;
    }
}
