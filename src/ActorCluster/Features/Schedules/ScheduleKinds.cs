using ActorCluster.Core;
using ActorCluster.Core.Schedules;
using ActorCluster.Machine;
using ActorCluster.Modules.Declaring;

namespace ActorCluster.Modules;

/// <summary>Schedules. One kind carries all their operations.</summary>
internal sealed class ScheduleKinds : IOperationSet
{
    private const int ScheduleKind = 1550;

    public IEnumerable<OperationKind> Kinds =>
    [
        new HandCodedKind<ScheduleOperation>(ScheduleKind, ScheduleCoding.Decode)
        {
            Format = LogFormat.CheckedOutcomes,
            Cost = operation => new() { NeedsHeap = operation is PutSchedule },
        },
    ];

    public static Machine.Wire.Operation ToWire(ScheduleOperation operation) =>
        LogFormat.OperationOf(ScheduleKind, ScheduleCoding.Encode(operation).Span);

    public Machine.Wire.OperationResult? Encode(OperationResult result) => null;
}
