using System.Text.RegularExpressions;
using ActorCluster.Core.Storage;

namespace ActorCluster.View;

/// <summary>
/// Limits the things that clients create in the heap, for all replicas of a node together: <c>actorcluster.memory.state-bytes</c>. It only
/// refuses additions, so a larger state still loads. Thread-safe.
/// </summary>
internal sealed class HeapBudget(long maxBytes)
{
    /// <summary>What each kind of a running application may take, however much the other kinds have taken.</summary>
    private const int GuaranteedPercent = 2;

    private long _claimed;

    public HeapTally Used { get; } = new();

    /// <summary>Null while more than a tenth is free.</summary>
    public string? Warning => HasRoomFor(HeapKind.Topics, maxBytes / 10) ? null : $"the heap has little room for new things: {Usage}";

    private string Usage => $"clients' things take {SizeText.Of(Used.Total)}, above all {NameOf(Largest)}, "
        + $"and actorcluster.memory.state-bytes is {SizeText.Of(maxBytes)}; delete some, or give the node more memory";

    private HeapKind Largest => Enum.GetValues<HeapKind>().MaxBy(kind => Used[kind]);

    /// <summary>Why so many more bytes of a kind are refused; null if they fit.</summary>
    public string? ProblemOf(HeapKind kind, long bytes) => HasRoomFor(kind, bytes) ? null : $"no room for more {NameOf(kind)}: {Usage}";

    public bool HasRoomFor(HeapKind kind, long bytes) => bytes == 0 || Used.Total + bytes <= maxBytes / 100 * PercentFor(kind)
        || (kind >= HeapKind.KafkaGroups && Used[kind] + bytes <= maxBytes / 100 * GuaranteedPercent);

    /// <summary>Reserves room for a command in flight, until <see cref="Release"/>.</summary>
    public bool TryClaim(HeapKind kind, long bytes)
    {
        if (bytes == 0 || HasRoomFor(kind, Interlocked.Add(ref _claimed, bytes)))
        {
            return true;
        }

        Release(bytes);
        return false;
    }

    public void Release(long bytes) => Interlocked.Add(ref _claimed, -bytes);

    /// <summary>Running applications may overdraw the budget, so that a flood of one kind stops neither consumers nor publishers.</summary>
    private static int PercentFor(HeapKind kind) => kind switch
    {
        HeapKind.Events => 150,
        HeapKind.GroupMembers => 140,
        >= HeapKind.KafkaGroups => 125,
        _ => 100,
    };

    private static string NameOf(HeapKind kind) => kind switch
    {
        HeapKind.GroupMembers => "group members and unsettled events",
        HeapKind.KafkaOffsets => "offsets of Kafka groups",
        HeapKind.KafkaGroups => "Kafka groups and members",
        _ => Regex.Replace($"{kind}", "(?<=.)[A-Z]", " $0").ToLowerInvariant(),
    };
}
