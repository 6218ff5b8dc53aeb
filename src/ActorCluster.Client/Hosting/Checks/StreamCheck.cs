using System.Runtime.CompilerServices;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Topics.Streams;

namespace ActorCluster.Client.Hosting.Checks;

/// <summary>Loads a topic's streams with this build's aggregate, one page at a time, and counts those that fail.</summary>
internal sealed class StreamCheck<T>(CheckRun run, string topic)
    where T : class
{
    private const int MaxAttempts = 3;

    private readonly TableLoads<T> _loads = new(run.Cluster.Calls, topic);

    /// <param name="compare">Gets each page of streams; null if the aggregate has no table.</param>
    public async Task RunAsync(Func<TableLoad<T>, Task>? compare)
    {
        var isFirst = run.Loaded.Add((topic, typeof(T)));
        if (!isFirst && compare is null)
        {
            return;
        }

        var summary = await run.Cluster.Topics.GetAsync(topic, run.Cancellation).ConfigureAwait(false);
        if (summary is { Events: > 0, Options.IndexByKey: not true })
        {
            run.Add(topic, CheckOutcome.Error, "could not be checked: the topic is not indexed by key yet");
            return;
        }

        var count = 0L;
        Tally failed = new();
        await foreach (var (keys, share) in ListAsync(summary, run.Cancellation).ConfigureAwait(false))
        {
            var load = await LoadAsync(keys).ConfigureAwait(false);
            foreach (var row in load.Rows.Where(each => each.Failure is not null))
            {
                failed.Add($"{row.Key}: {(row.Failure!.InnerException ?? row.Failure).Message}");
            }

            await (compare?.Invoke(load) ?? Task.CompletedTask).ConfigureAwait(false);
            count += keys.Count;
            run.ShowProgress(topic, count, "streams", share);
        }

        if (isFirst && failed.Count == 0)
        {
            run.Add(topic, CheckOutcome.Ok, $"{run.Amount(count, "streams")} can be loaded as {typeof(T).Name}", count);
        }
        else if (isFirst)
        {
            run.Add(topic, CheckOutcome.Break, failed, $"of {run.Amount(count, "streams")} cannot be loaded as {typeof(T).Name}");
        }
    }

    /// <summary>The load of a long stream fails if the stream is erased between two of its pages.</summary>
    public async Task<TableLoad<T>> LoadAsync(List<string> keys)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await _loads.LoadAsync(keys, isCached: false, run.Cancellation).ConfigureAwait(false);
            }
            catch (ActorClusterException erased) when (erased.Code == ErrorCodes.Conflict && attempt < MaxAttempts)
            {
                // The next attempt finds the stream empty.
            }
        }
    }

    private async IAsyncEnumerable<(List<string> Keys, double Share)> ListAsync(
        TopicSummary? summary, [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (summary is not { Events: > 0 })
        {
            yield break;
        }

        var streams = new StreamKeys(run.Cluster.Calls, topic);
        if (run.Sample is not { } size || size >= summary.Events)
        {
            await foreach (var (keys, offset) in streams.ListAsync(cancellation).ConfigureAwait(false))
            {
                yield return (keys, Math.Min(1, (double)offset / summary.LastOffset));
            }

            yield break;
        }

        HashSet<string> drawn = [];
        var places = ((size - 1) / StreamKeys.KeysPerPlace) + 1;
        for (var place = 0; place < places; place++)
        {
            var keys = await streams.DrawAsync(summary.FirstOffset, summary.LastOffset, place, places, cancellation).ConfigureAwait(false);
            yield return ([.. keys.Except(drawn).Take(size - drawn.Count).Where(drawn.Add)], (place + 1.0) / places);
        }
    }
}
