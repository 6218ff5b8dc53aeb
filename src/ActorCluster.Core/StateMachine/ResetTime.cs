using ActorCluster.Core.Events;
using ActorCluster.Core.Kafka.Transactions;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.StateMachine;

/// <summary>
/// Sets the log's clock back after wrong clocks have moved it ahead, and moves the features' deadlines with it. A clock that is ahead by
/// no more than the members may differ stays as it is, so a repeat changes nothing.
/// </summary>
internal sealed record ResetTime(long ToUnixMs) : RuleOperation
{
    public override Rejection? Check(RuleContext context) => null;

    public override OperationResult Apply(RuleContext context)
    {
        if (context.NowUnixMs - ToUnixMs <= 2 * AgreedTime.ToleranceMs)
        {
            return new TimeWasReset(SetBackMs: 0);
        }

        var shift = new TimeShift(context.NowUnixMs, ToUnixMs);
        context.NowUnixMs = ToUnixMs;
        EventTimes.Shift(context.Get<EventStore>(), context.Store, shift);
        SagaTimes.Shift(context.Get<SagaStore>(), shift);
        WorkflowTimes.Shift(context, shift);
        context.Open<Schedules.ScheduleTable>().Shift(shift);
        context.Open<TransactionTable>().Shift(shift);
        return new TimeWasReset(shift.FromUnixMs - ToUnixMs);
    }
}

internal sealed record TimeWasReset(long SetBackMs) : LocalResult;
