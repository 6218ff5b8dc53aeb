using ActorCluster.Http;
using Command = ActorCluster.Machine.Wire.Command;

namespace ActorCluster.Commits;

/// <summary>Refuses a command whose operations multiply their cost. Every member would pay it, and again at its next start.</summary>
internal static class CommandCost
{
    private const int BytesOfFetch = 1 << 20;
    private const int MaxSettlesUpTo = 16;

    /// <exception cref="BadRequestException">The command costs too much.</exception>
    public static void Check(Command command, long maxAnswerBytes)
    {
        var maxFetches = Math.Max(1, maxAnswerBytes / BytesOfFetch);
        if (command.Operations.Count(operation => operation.Fetch is not null) is var fetches && fetches > maxFetches)
        {
            throw new BadRequestException(
                $"the command has {fetches} fetches, and actorcluster.memory.answer-bytes has room for the events of {maxFetches}");
        }

        // Each of these looks at all events that its member holds.
        var repeated = command.Operations.Select(operation => operation.TopicChange)
            .Where(change => change?.Settle is { UpTo: > 0 })
            .CountBy(change => (change.Topic, change.Group, change.Settle.Member));
        if (repeated.Any(member => member.Value > MaxSettlesUpTo))
        {
            throw new BadRequestException($"a command can have {MaxSettlesUpTo} settlements with upTo for one member: name the offsets");
        }
    }
}
