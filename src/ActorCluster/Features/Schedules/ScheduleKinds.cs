using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Schedules;
using ActorCluster.Machine;
using static ActorCluster.Operations.OperationCost;

namespace ActorCluster.Schedules;

/// <summary>Schedules. One kind carries all their operations.</summary>
internal sealed class ScheduleKinds : IOperationSet
{
    public IEnumerable<DeclaredKind> Kinds =>
    [
        new HandCodedKind<ScheduleOperation>(LogKind.Schedule, ScheduleCoding.Decode, CostOf),
    ];

    public AuditedChange? Describe(Core.Operation operation) => null;

    public static Machine.Wire.Operation ToWire(ScheduleOperation operation) =>
        WireOperations.Of(LogKind.Schedule, ScheduleCoding.Encode(operation).Span);

    /// <summary>A run is a second operation in the same command, and has its own cost.</summary>
    private static OperationCost CostOf(ScheduleOperation operation) => operation switch
    {
        PutSchedule => Setup,
        PauseSchedule or TriggerSchedule => StoresNothing,
        AdvanceSchedule => StoresNothing with { Throttling = Throttling.ExemptsCommand },
        DeleteSchedule => FreesSpace,
        _ => throw Undeclared(operation),
    };
}
