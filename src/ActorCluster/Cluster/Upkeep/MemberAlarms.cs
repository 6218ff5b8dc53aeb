using ActorCluster.Admission;
using ActorCluster.Core.Kv;
using ActorCluster.Kv.Wire;

namespace ActorCluster.Upkeep;

/// <summary>etcd's alarms: those in the log, and that of this member's quota.</summary>
internal sealed class MemberAlarms(NodeView view, ReplicaGroup group, NodeCapacity capacity)
{
    public bool IsCorrupt => All().Any(alarm => alarm.Alarm == AlarmType.Corrupt && alarm.MemberID == group.MemberId(group.Self));

    public static string NameOf(AlarmMember alarm) => alarm.Alarm.ToString().ToUpperInvariant();

    public IEnumerable<AlarmMember> All()
    {
        var space = view.KeySpace;
        KeyAlarm[] ofQuota =
            space.Exceeds(capacity.KeyRoom) ? [new(group.MemberId(group.Self), (int)AlarmType.Nospace)] : [];
        return space.Alarms.Union(ofQuota).Select(alarm => new AlarmMember { MemberID = alarm.MemberId, Alarm = (AlarmType)alarm.Kind });
    }
}
