using ActorCluster.Core.Events.Groups;

namespace ActorCluster.Core.Events;

/// <summary>The heap bytes of topics and groups, with the copies that a snapshot makes of them.</summary>
internal static class EventWeights
{
    public const int Partition = 160;
    public const int Member = 800;
    public const int Unsettled = 320;

    /// <summary>A snapshot copies each group whole, into a buffer that grows by doubling.</summary>
    private const int Character = 6;

    /// <summary>The leader runs a sender for each webhook.</summary>
    private const int Webhook = 16 << 10;

    /// <summary>A filter is also kept in pieces: <c>a*b*c</c> has a string for every two characters.</summary>
    private const int FilterCharacter = 32;

    public static long OfTopic(string name) => 1536 + (6 * name.Length);

    public static long OfGroup(string name) => 1536 + (4 * name.Length);

    public static long OfCommits(string group) => 256 + (2 * group.Length);

    public static long OfDeadLetter(string topic) => 160 + (2 * topic.Length);

    public static long Of(GroupOptions? options) =>
        Of(options?.Filter) + (options?.Webhook is null ? 0 : Webhook) + (2 * (options?.DeadLetterTopic?.Length ?? 0));

    public static long Of(GroupFilter? filter, IEnumerable<string> handledTypes) =>
        Member + Of(filter) + handledTypes.Sum(type => 96L + (Character * type.Length));

    public static int Of(OpenEvent open) =>
        Unsettled + (open.History.Count == 0 ? 0 : open.History.Sum(each => 128 + (Character * (each.Member.Length + each.Reason.Length))));

    private static long Of(GroupFilter? filter) => filter is null
        ? 0
        : filter.Types.Concat(filter.Where).Append(filter.KeyPrefix).Sum(text => 256L + (FilterCharacter * (text?.Length ?? 0)));
}
