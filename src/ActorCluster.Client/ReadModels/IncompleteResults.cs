namespace ActorCluster.Client.ReadModels;

/// <summary>Says what a query's result lacks, in the same words for a node and for the C# client.</summary>
internal static class IncompleteResults
{
    /// <param name="cutAfter">The node's row limit, if that has cut the result and the caller has not asked for it.</param>
    /// <param name="skipped">The read models of the query that have skipped events, and how many.</param>
    /// <returns>Null if the result is whole.</returns>
    public static string? Describe(int? cutAfter, IReadOnlyDictionary<string, long> skipped)
    {
        List<string> gaps = [.. skipped.Select(model =>
            $"read model {model.Key} has skipped {model.Value} of its events (fix what 'readmodel show' reports, and rebuild it)")];
        if (cutAfter is { } rows)
        {
            gaps.Add($"the query has more than {rows} rows (read pages with LIMIT, or raise actorcluster.queries.max-rows)");
        }

        return gaps.Count == 0 ? null : $"the result is incomplete: {string.Join(", and ", gaps)}";
    }
}
