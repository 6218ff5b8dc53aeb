using System.Collections.Concurrent;

namespace ActorCluster.Client.Topics.Streams;

/// <summary>The versions of the streams that one run of a handler has loaded. Its commit expects them when it appends.</summary>
/// <param name="space">The space of the handler's commit.</param>
/// <param name="own">The stream of the handler's event.</param>
internal sealed class HandlerLoads(string? space, (string Topic, string Key) own)
{
    private static readonly AsyncLocal<HandlerLoads?> s_current = new();

    private readonly ConcurrentDictionary<(string Topic, string Key), long> _versions = new();
    private readonly string _space = space ?? SpaceScope.Default;
    private volatile bool _hasEnded;

    /// <summary>Null unless the calling flow belongs to a running handler of that space.</summary>
    public static HandlerLoads? In(string? space) =>
        s_current.Value is { _hasEnded: false } current && current._space == (space ?? SpaceScope.Default) ? current : null;

    public async Task RecordAsync(Func<Task> handle)
    {
        s_current.Value = this;
        try
        {
            await handle().ConfigureAwait(false);
        }
        finally
        {
            End();
        }
    }

    /// <summary>The handler has returned. Middleware that goes on after its commit is no part of it.</summary>
    public void End() => _hasEnded = true;

    /// <exception cref="InvalidOperationException">It is the stream of the handler's event.</exception>
    public void RefuseOwnStream(string topic, string key)
    {
        if ((topic, key) == own)
        {
            throw new InvalidOperationException(
                $"the handler would erase its own event of topic '{topic}' before its commit, which a crash could then lose: "
                + "call Forget on the event's Commit");
        }
    }

    /// <inheritdoc cref="RefuseOwnStream(string, string)"/>
    public void RefuseOwnStream(IEnumerable<Wire.Commits.StreamToForget> streams)
    {
        foreach (var stream in streams)
        {
            RefuseOwnStream(stream.Topic, stream.Key);
        }
    }

    /// <summary>The first load counts, because the handler may have decided on it.</summary>
    public void Loaded(string topic, string key, long version) => _versions.TryAdd((topic, key), version);

    /// <summary>The handler writes the stream outside its commit. Expecting the loaded version would repeat that write in vain.</summary>
    public void Forget(string topic, string key) => _versions.TryRemove((topic, key), out _);

    /// <inheritdoc cref="Forget(string, string)"/>
    public void Forget(IEnumerable<EventBatch> batches)
    {
        foreach (var (topic, key) in StreamsOf(batches))
        {
            Forget(topic, key);
        }
    }

    /// <summary>The loaded streams that these batches extend without an expected version.</summary>
    public IEnumerable<(string Topic, string Key, long Version)> UnprotectedIn(IReadOnlyList<EventBatch> batches)
    {
        foreach (var (topic, key) in StreamsOf(batches))
        {
            if (_versions.TryGetValue((topic, key), out var version) && !batches.Any(batch => ExpectsVersion(batch, topic, key)))
            {
                yield return (topic, key, version);
            }
        }
    }

    private static bool ExpectsVersion(EventBatch batch, string topic, string key) =>
        batch.Topic == topic && batch.ExpectedVersions?.GetValueOrDefault(key, -1) >= 0;

    private static IEnumerable<(string Topic, string Key)> StreamsOf(IEnumerable<EventBatch> batches) => batches
        .Where(batch => batch is { Delay: null, DeliverAt: null })
        .SelectMany(batch => batch.Events, (batch, each) => (batch.Topic, each.Key))
        .Distinct();
}
