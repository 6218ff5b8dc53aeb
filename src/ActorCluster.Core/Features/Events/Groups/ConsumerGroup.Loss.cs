using ActorCluster.Core.Events.Loss;

namespace ActorCluster.Core.Events.Groups;

/// <content>A group waits before lost events until an operator accepts the loss, or moves the group.</content>
internal sealed partial class ConsumerGroup
{
    /// <summary>Whether lost events have cut a delivery short since the state was loaded. See <see cref="ReplayedDeliveries"/>.</summary>
    public bool HasMetLoss { get; private set; }

    /// <summary>The known loss that keeps a member from its next event. It reads no file.</summary>
    public LostEvents? LossBefore(string memberName)
    {
        var member = Members.Find(memberName);
        if (IsPaused || !topic.Groups.ContainsKey(name) || (member is null && Backlog.Count > 0))
        {
            return null;
        }

        var ready = member is null ? null : Backlog.ReadyFor(member, []);
        if (ready is { Copy: { } copy } && topic.Log.KnownLossAt(ready.Offset) is null && HasMetLoss)
        {
            return topic.Store.Find(copy.Topic)?.Log.KnownLossAt(copy.Offset);
        }

        return topic.Log.KnownLossAt(ready?.Offset ?? Backlog.Scanned + 1);
    }

    /// <summary>Opens the next events, and also lost ones.</summary>
    public void OpenThrough(long offset)
    {
        while (CanScan && Backlog.Scanned < offset)
        {
            var next = topic.Log[Backlog.Scanned + 1];
            if (next.IsLost || Matches(next))
            {
                Backlog.Add(new OpenEvent(next.Offset.Value, GroupMembers.HashOf(next.Key)));
            }
            else
            {
                Backlog.SkipNext();
            }
        }
    }

    /// <summary>Gives up the open events of a range, except those that a member holds or a dead-letter topic has.</summary>
    public void MissOpen(long first, long last)
    {
        var inRange = Backlog.InOrder().Where(open => open.Offset >= first && open.Offset <= last);
        inRange.Where(open => open is { Holder: null, Copy: null }).ToList().ForEach(Miss);
        EndExclusiveIfPassed();
        Reweigh();
    }

    private bool StopsAt(Event next)
    {
        HasMetLoss |= next.IsLost;
        return next.IsLost;
    }
}
