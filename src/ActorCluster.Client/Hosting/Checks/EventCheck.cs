using System.Text.Json;
using ActorCluster.Client.Consumers;
using ActorCluster.Client.Topics;

namespace ActorCluster.Client.Hosting.Checks;

/// <summary>
/// Reads the events that wait for a handler or a projection, without passing them to it. It also reads the last ones that are done,
/// because their publishers will probably send more of the same.
/// </summary>
internal static class EventCheck
{
    private const int RecentEvents = 1000;

    public static async Task RunAsync(CheckRun run, string subject, ConsumerDefinition consumer)
    {
        var topics = run.Cluster.Topics;
        var summary = await topics.GetAsync(consumer.Topic, run.Cancellation).ConfigureAwait(false);

        // A topic without events has no summary, but can have groups.
        var group = summary is null || summary.Groups.Contains(consumer.Group)
            ? await topics.GetGroupAsync(consumer.Topic, consumer.Group, run.Cancellation).ConfigureAwait(false)
            : null;
        var position = group?.Position ?? (consumer.Options.From == TopicStart.Now ? summary?.LastOffset ?? 0 : 0);

        // Only a node can tell whether a filter lets an event through.
        var isFiltered = (consumer.Options.Group?.Filter ?? group?.Options.Filter) is { Types.Count: > 0 } or { KeyPrefix.Length: > 0 }
            or { Where.Count: > 0 };
        var taken = 0L;
        await RunAsync(run, subject, consumer.Topic, position, Read, isFiltered).ConfigureAwait(false);
        if (run.Build.NewGroups?.RefusalOf(consumer, summary) is { } refusal)
        {
            run.Add(subject, CheckOutcome.Break, $"the service would not start: {refusal}", summary!.Events);
        }
        else if (group is null)
        {
            // A sample has not seen all events.
            var count = run.Sample is null || consumer.Options.From == TopicStart.Now ? taken : summary?.Events ?? 0;
            var atMost = count > 0 && (isFiltered || run.Sample is not null) ? "up to " : "";
            run.Add(subject, CheckOutcome.Note, $"the group is new, and would get {atMost}{CheckRun.Number(count)} old events", count);
        }

        void Read(Event each)
        {
            // No handler gets imported history.
            if (!each.Headers.ContainsKey(OriginalTime.Header) && consumer.Methods.Choose(each) is { } method)
            {
                taken += each.Offset > position ? 1 : 0;
                method.Verify(each);
            }
        }
    }

    /// <param name="run">The check.</param>
    /// <param name="subject">The reader's name.</param>
    /// <param name="topic">Its source.</param>
    /// <param name="position">The events after this offset wait for it.</param>
    /// <param name="read">Throws if the reader would refuse the event.</param>
    /// <param name="isFiltered">Whether some of the events may never reach the reader.</param>
    /// <param name="caveat">Why readable events do not make the reader "ok"; null if they do.</param>
    public static async Task RunAsync(
        CheckRun run, string subject, string topic, long position, Action<Event> read, bool isFiltered, string? caveat = null)
    {
        var summary = await run.Cluster.Topics.GetAsync(topic, run.Cancellation).ConfigureAwait(false);
        var from = TopicStart.Offset(Math.Max(summary?.FirstOffset ?? 1, position + 1 - RecentEvents));
        Tally recent = new();
        Tally waiting = new();
        var count = 0L;
        await foreach (var each in run.Cluster.Topics.ReadAsync(topic, from, cancellationToken: run.Cancellation).ConfigureAwait(false))
        {
            try
            {
                read(each);
            }
            catch (Exception cause) when (cause is JsonException or NotSupportedException or UnprocessableEventException)
            {
                (each.Offset > position ? waiting : recent).Add($"offset {each.Offset}: {cause.Message}");
            }

            count += each.Offset > position ? 1 : 0;
            run.ShowProgress(subject, count, "events");
            if (count == run.Sample)
            {
                break;
            }
        }

        var events = run.Amount(count, "waiting events");
        var unless = isFiltered ? ", unless its filter drops them" : "";
        run.Add(subject, isFiltered ? CheckOutcome.Note : CheckOutcome.Break, waiting, $"of {events} cannot be read{unless}");
        run.Add(subject, CheckOutcome.Note, recent, $"recent events that are done could not be read now{unless}");
        if (waiting.Count > 0)
        {
            return;
        }

        if (caveat is null)
        {
            run.Add(subject, CheckOutcome.Ok, $"{events} can be read", count);
        }
        else
        {
            run.Add(subject, CheckOutcome.Note, $"{events} can be read, but {caveat}", count);
        }
    }
}
