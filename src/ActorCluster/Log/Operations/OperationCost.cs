using System.Diagnostics;
using ActorCluster.Core;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Storage;

namespace ActorCluster.Operations;

/// <summary>The limits that can refuse an operation. A command is subject to the limits of all its operations.</summary>
[Flags]
internal enum Limits
{
    None = 0,

    /// <summary>The upper half of the disk's reserve.</summary>
    Reserve = 1,

    /// <summary>A space's quota, and the lower half of the disk's reserve.</summary>
    Storage = 2,

    /// <summary>The room that work in flight may take beyond <see cref="Storage"/>.</summary>
    Overdraft = 4,

    Heap = 8,

    /// <summary>The quota of the keys, and etcd's alarms.</summary>
    Keys = 16,

    /// <summary>The maximum numbers of topics, groups and so on. They apply to the things that a cost names.</summary>
    Counts = 32,
}

/// <summary>What overload and rate limits do to an operation. In a command, the highest value decides.</summary>
internal enum Throttling : byte
{
    None,

    /// <summary>It waits for room in the log, and may be refused.</summary>
    Waits,

    /// <summary>It is a step of accepted work, so the new data in its command does not wait either.</summary>
    ExemptsCommand,
}

/// <summary>The most bytes of a kind that an operation keeps in the heap, given what exists already.</summary>
internal sealed record HeapGrowth(HeapKind Kind, Func<StateCounts, long> BytesIn)
{
    public HeapGrowth(HeapKind kind, long bytes)
        : this(kind, _ => bytes)
    {
    }
}

/// <summary>What an operation does to the limited resources. A node checks this before the operation enters the log.</summary>
internal readonly record struct OperationCost
{
    /// <summary>The most that an operation may carry and still count as small.</summary>
    public const int SmallBytes = 4096;

    private OperationCost(Limits whenSmall, Limits whenLarge)
    {
        WhenSmall = whenSmall;
        WhenLarge = whenLarge;
    }

    /// <summary>A stream of data. It is refused first, so that keys and workflows keep working.</summary>
    public static OperationCost BulkData { get; } = NewData(Limits.Reserve | Limits.Storage | Limits.Heap);

    /// <summary>New data, or new work.</summary>
    public static OperationCost Data { get; } = NewData(Limits.Storage | Limits.Heap);

    /// <summary>Data that an operator adds, such as a user. It needs room, but passes during overload.</summary>
    public static OperationCost Setup { get; } = Data with { Throttling = Throttling.None };

    /// <summary>New data that the quota of the keys counts. That quota also bounds their share of the heap.</summary>
    public static OperationCost KeyData { get; } = NewData(Limits.Storage | Limits.Keys);

    /// <summary>A result that accepted work needs in order to end. A large one waits when the overdraft is used up.</summary>
    public static OperationCost ContinuesWork { get; } = new(Limits.None, Limits.Overdraft);

    /// <summary>Steers work or changes settings. A client can repeat it at will, so a large one counts as <see cref="Data"/>.</summary>
    public static OperationCost SteersWork { get; } = new(Limits.None, Data.WhenLarge);

    /// <summary>Deletes, acknowledges or compacts.</summary>
    public static OperationCost FreesSpace { get; } = Always(Limits.None);

    /// <summary>A condition, a renewal or a clock.</summary>
    public static OperationCost StoresNothing => FreesSpace;

    /// <summary>The topic that the operation creates unless it exists.</summary>
    public string? Topic { get; init; }

    /// <summary>The consumer group that the operation creates unless it exists.</summary>
    public (string Topic, string Group)? Group { get; init; }

    /// <summary>The group of Kafka consumers that the operation creates unless it exists.</summary>
    public string? KafkaGroup { get; init; }

    /// <summary>The ID of the saga that the operation creates unless it exists.</summary>
    public string? Saga { get; init; }

    /// <summary>What the operation adds to the heap, besides a new <see cref="Topic"/> or <see cref="Group"/>.</summary>
    public HeapGrowth? Heap { get; init; }

    public Throttling Throttling { get; init; }

    private Limits WhenSmall { get; }

    private Limits WhenLarge { get; }

    /// <summary>For the last arm of a switch over a kind's operations. A test finds the operations that reach it.</summary>
    public static UnreachableException Undeclared(Operation operation) => new($"{operation.GetType().Name} declares no cost");

    public Limits LimitsFor(int bytes) => bytes <= SmallBytes ? WhenSmall : WhenLarge;

    private static OperationCost Always(Limits limits) => new(limits, limits);

    private static OperationCost NewData(Limits limits) => Always(limits) with { Throttling = Throttling.Waits };
}
