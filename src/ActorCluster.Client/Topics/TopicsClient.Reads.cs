using System.Runtime.CompilerServices;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <content>Reads and searches, page by page.</content>
internal sealed partial class TopicsClient
{
    private const int EventsPerPage = 500;

    /// <inheritdoc />
    public async Task<TopicSummary?> GetAsync(string topic, CancellationToken cancellationToken = default) =>
        (await _calls.FindAsync(PathOf(topic), cancellationToken).ConfigureAwait(false))?.Read<TopicSummary>();

    /// <inheritdoc />
    public async Task<GroupSummary?> GetGroupAsync(string topic, string group, CancellationToken cancellationToken = default)
    {
        var found = await _calls.GetAsync(PathOf(topic, group), cancellationToken).ConfigureAwait(false);
        return found.GetProperty("exists").GetBoolean() ? found.Read<GroupSummary>() : null;
    }

    /// <inheritdoc />
    public IAsyncEnumerable<Event> ReadAsync(
        string topic, TopicStart from = default, string? key = null, string? type = null, ReadLevel? level = null,
        CancellationToken cancellationToken = default) =>
        new ScopedSequence<Event>(EnumerateAsync(topic, from, key, type, level, cancellationToken));

    /// <inheritdoc />
    public IAsyncEnumerable<EventSearchPage> SearchAsync(string topic, EventSearch search, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(search);
        if (search.Filter is { } filter)
        {
            search = search with { Filter = new EnumConditions(_calls.Values).AddNumbers(filter, DeclaredTopic.LoadedClassesOf(topic)) };
        }

        return new ScopedSequence<EventSearchPage>(new SearchSteps(_calls, topic, search).PagesAsync(cancellationToken));
    }

    private async IAsyncEnumerable<Event> EnumerateAsync(
        string topic, TopicStart from, string? key, string? type, ReadLevel? level,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var path = $"{PathOf(topic)}/events?stream=false&max={EventsPerPage}{Filter("key", key)}{Filter("type", type)}";
        long? end = null;
        while (true)
        {
            var page = await _calls.GetAsync($"{path}&from={from}", cancellationToken, level).ConfigureAwait(false);
            var (last, next) = (page.GetProperty("lastOffset").GetInt64(), page.GetProperty("nextOffset").GetInt64());
            end ??= last;
            if (last < end)
            {
                // The read has moved to a node that is behind. If a linearizable read is behind too, events were lost.
                level = level is not null ? null : throw new ActorClusterException(
                    ErrorCodes.Compacted, $"topic '{topic}' now ends before offset {end}; perhaps the cluster was restored from a backup");
                continue;
            }

            var events = page.GetProperty("events").EnumerateArray()
                .Select(json => new Event(EventWire.EventOf(json)) { Values = _calls.Values });
            foreach (var each in events.TakeWhile(each => each.Offset <= end))
            {
                cancellationToken.ThrowIfCancellationRequested();
                yield return each;
            }

            if (next > end)
            {
                yield break;
            }

            from = TopicStart.Offset(next);
        }

        static string Filter(string name, string? value) => value is null ? "" : $"&{name}={Uri.EscapeDataString(value)}";
    }
}
