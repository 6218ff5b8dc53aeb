using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Events.Groups;

/// <summary>Resets a group's count of missed events, which ends the warning about them.</summary>
internal sealed record DismissMissed(string Topic, string Group) : GroupChange(Topic, Group), IHandCoded
{
    int IHandCoded.Kind => LogKind.DismissMissed;

    internal static DismissMissed Decode(ReadOnlyMemory<byte> bytes) =>
        ChangeCoding.Whole(bytes, (ref from) => new DismissMissed(from.Text(), from.Text()));

    void IHandCoded.Write(RecordWriter writer)
    {
        writer.Text(Topic);
        writer.Text(Group);
    }

    internal override void ApplyTo(ConsumerGroup group, long nowUnixMs) => group.Missed = 0;
}
