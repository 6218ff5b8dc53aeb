using ActorCluster.Core.Raft;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows;

/// <summary>
/// What the rules of workflows guarantee. A violation stops the member before it repeats or loses an effect. The numbers follow Raft's.
/// <list type="table">
/// <item><term>101</term>An activity, timer or child has at most one result: only an open item gets one, and that closes it.</item>
/// <item><term>102</term>Only the holder of the current lease completes a leased turn or an entity's batch.</item>
/// <item><term>103</term>The clock fires no timer before its time.</item>
/// <item><term>104</term>An instance with events in its inbox has a turn, unless it is suspended or has ended.</item>
/// <item><term>105</term>An action is performed only under a number that no open item has.</item>
/// <item><term>106</term>A worker gets only items of its hub, filters and versions, and only within its limits and circuits.</item>
/// <item><term>107</term>An early turn counts only while its instance has no other turn and no unread event.</item>
/// <item><term>108</term>Work begins only while its limit has room for it, in all and for its key.</item>
/// </list>
/// </summary>
internal static class WorkflowInvariants
{
    public static void CheckResult(Dispatcher work, WorkItem item) =>
        Require(work.Find(item.Key) is { State: not WorkState.GivenUp }, 101, "a closed item gets a result", item.Key);

    public static void CheckCompletion(Dispatcher work, WorkItem lease) =>
        Require(work.Find(lease.Token)?.Key == lease.Key, 102, "a lease that has ended is completed", lease.Key);

    public static void CheckTimer(WorkItem timer, long nowUnixMs) =>
        Require(timer.Number <= nowUnixMs, 103, "a timer fires early", timer.Key);

    public static void CheckTurns(Dispatcher work, InstanceTable instances)
    {
        for (var i = 0; i < instances.UsedCount; i++)
        {
            var instance = instances.UsedAt(i);
            if (instance is { Inbox.Count: > 0, Status: WorkflowStatus.Pending or WorkflowStatus.Running })
            {
                var key = WorkKey.TurnOf(instance.Id);
                Require(work.Find(key) is not null, 104, "events wait without a turn", key);
            }
        }
    }

    public static void CheckAction(Dispatcher work, WorkKey key) =>
        Require(work.Find(key) is null or { State: WorkState.GivenUp }, 105, "an action takes the number of an open item", key);

    public static void CheckLease(WorkItem item, WorkerSlots worker) =>
        Require(worker.CanTake(QueueName.Of(item)), 106, "a worker gets an item that it cannot take", item.Key);

    public static void CheckEarlyTurn(Dispatcher work, Instance instance)
    {
        var key = WorkKey.TurnOf(instance.Id);
        Require(work.Find(key) is null && instance.Inbox.Count == 0, 107, "an early turn overtakes another turn or an event", key);
    }

    public static void CheckGrant(WorkItem item, LimitHold? hold) => Require(hold is null, 108, "work begins beyond its limit", item.Key);

    private static void Require(bool holds, int rule, string what, WorkKey key)
    {
        if (!holds)
        {
            throw new InvariantViolation(rule, what, $"{key}");
        }
    }
}
