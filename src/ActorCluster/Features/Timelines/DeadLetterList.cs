using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Timelines;

namespace ActorCluster.Timelines;

/// <summary>A group's open dead letters. The dead-letter topic also keeps the copies of those that were redriven or discarded.</summary>
internal static class DeadLetterList
{
    public const int LettersPerPage = 50;

    public static async Task<DeadLetterPage> OfAsync(TimelineSource source, string topic, OpenLetters found)
    {
        List<DeadLetterReply> letters = [];
        foreach (var letter in found.Letters.Take(LettersPerPage))
        {
            var copy = await ReadAsync(source, letter.Copy.Topic, letter.Copy.Offset);
            var content = await ReadAsync(source, topic, letter.Offset) ?? copy;
            letters.Add(new(letter.Offset, letter.HoldsKey)
            {
                Type = content is null ? null : Excerpts.Of(content.Type),
                Key = content?.Key,
                Data = content is null ? null : Excerpts.Of(content.Data),
                At = copy is null ? null : TimelineStep.TimeOf(copy.AtUnixMs),
                Reason = copy?.Headers.GetValueOrDefault(DeadLetterEvents.ReasonHeader) is { } reason ? Excerpts.Of(reason) : null,
            });
        }

        return new(letters, found.Count, found.Letters.Count > LettersPerPage ? $"{letters[^1].Offset}" : null);
    }

    private static async Task<Event?> ReadAsync(TimelineSource source, string topic, long offset) =>
        source.MayReadTopic(topic) ? (await source.AskAsync<LinkedEvent>(new LinkedEventQuery(topic, offset))).Event : null;
}

/// <summary>A page of the <c>Count</c> open dead letters. Repeat the request with <c>after</c> until <c>Next</c> is null.</summary>
internal sealed record DeadLetterPage(IReadOnlyList<DeadLetterReply> DeadLetters, int Count, string? Next);

/// <summary>A dead letter, by its offset in the group's topic. Its time and reason come from the dead-letter topic.</summary>
internal sealed record DeadLetterReply(long Offset, bool HoldsKey)
{
    public string? Type { get; init; }

    public string? Key { get; init; }

    /// <summary>The beginning of the event's data.</summary>
    public string? Data { get; init; }

    /// <summary>When the group has given up.</summary>
    public DateTimeOffset? At { get; init; }

    public string? Reason { get; init; }
}
