using System.Text.RegularExpressions;

namespace ActorCluster.EntityFrameworkCore.Deduplication;

/// <summary>A topic and a group as one column of the inbox.</summary>
internal static partial class ConsumerName
{
    /// <exception cref="ArgumentException">A name is invalid, so the cleaner could not ask the cluster about the group.</exception>
    public static string Of(string topic, string group) => ValidName().IsMatch(topic) && ValidName().IsMatch(group)
        ? $"{topic}/{group}"
        : throw new ArgumentException($"topic '{topic}' and group '{group}' must each have 1 to 200 ASCII letters, digits and . - _ :");

    public static (string Topic, string Group) Parse(string consumer)
    {
        var names = consumer.Split('/');
        return (names[0], names[1]);
    }

    [GeneratedRegex(@"\A[A-Za-z0-9._:-]{1,200}\z")]
    private static partial Regex ValidName();
}
