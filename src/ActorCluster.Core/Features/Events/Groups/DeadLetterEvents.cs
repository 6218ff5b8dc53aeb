using System.Globalization;

namespace ActorCluster.Core.Events.Groups;

/// <summary>How an event looks in a dead-letter topic: as it was, with headers that say where it comes from and why.</summary>
internal static class DeadLetterEvents
{
    public const string AttemptsHeader = "dead-letter-attempts";
    public const string ReasonHeader = "dead-letter-reason";

    public static string DefaultTopic(string topic, string group)
    {
        var name = $"{topic}.{group}.dead";
        if (name.Length <= Names.MaxLength)
        {
            return name;
        }

        var end = $".{StableId.Of([topic, group]):x16}.dead";
        return name[..(Names.MaxLength - end.Length)] + end;
    }

    public static NewEvent Of(Event failed, string topic, string group, OpenEvent open) => new(failed.Type, failed.Key, failed.Data)
    {
        MessageId = failed.MessageId,
        IsBinary = failed.IsBinary,
        Headers = new Dictionary<string, string>(failed.Headers)
        {
            ["dead-letter-topic"] = topic,
            ["dead-letter-group"] = group,
            ["dead-letter-offset"] = open.Offset.ToString(CultureInfo.InvariantCulture),
            [AttemptsHeader] = open.Failures.ToString(CultureInfo.InvariantCulture),
            [ReasonHeader] = open.History[^1].Reason,
            ["dead-letter-history"] = string.Join('\n', open.History.Select(LineOf)),
        },
    };

    /// <summary>What an event's headers say about its original; null if they name none. Any publisher can set them.</summary>
    public static (string Topic, string Group, long Offset)? OriginOf(Event copy)
    {
        var topic = copy.Headers.GetValueOrDefault("dead-letter-topic", "");
        var hasOffset = long.TryParse(copy.Headers.GetValueOrDefault("dead-letter-offset"), CultureInfo.InvariantCulture, out var offset);
        return hasOffset && Names.Check("topic", topic) is null
            ? (topic, copy.Headers.GetValueOrDefault("dead-letter-group", ""), offset)
            : null;
    }

    private static string LineOf(FailedAttempt attempt)
    {
        var at = DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(attempt.AtUnixMs, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));
        return string.Create(CultureInfo.InvariantCulture, $"{at:yyyy-MM-dd'T'HH:mm:ss.fff'Z'} {attempt.Member}: {attempt.Reason}")
            .ReplaceLineEndings(" ");
    }
}
