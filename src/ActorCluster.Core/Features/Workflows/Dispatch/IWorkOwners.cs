using ActorCluster.Core.Workflows.Flow;

namespace ActorCluster.Core.Workflows.Dispatch;

/// <summary>What the <see cref="Dispatcher"/> needs from the instances and entities that its items belong to.</summary>
internal interface IWorkOwners
{
    /// <summary>Fixes the messages of a turn that is being leased.</summary>
    WorkItem TakeMessages(WorkItem turn);

    /// <summary>Whether an item is the turn of an instance that one worker should keep in its memory.</summary>
    bool IsOfLongInstance(WorkItem item);

    /// <summary>Gets the ID of an instance or entity when one of its items is parked or blocked, or no longer is.</summary>
    void ParkingChanged(string id);

    /// <summary>The key and priority that an activity, or an instance that needs a slot, has under its current limit.</summary>
    FlowClass Reclassify(WorkItem item);
}
