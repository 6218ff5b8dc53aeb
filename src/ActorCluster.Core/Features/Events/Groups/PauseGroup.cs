using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Events;

/// <summary>Stops or resumes the deliveries of a group. Its members can still settle the events that they hold.</summary>
internal sealed record PauseGroup(string Topic, string Group, bool IsPaused) : GroupChange(Topic, Group), IHandCoded
{
    int IHandCoded.Kind => LogKind.PauseGroup;

    internal static PauseGroup Decode(ReadOnlyMemory<byte> bytes) =>
        ChangeCoding.Whole(bytes, (ref from) => new PauseGroup(from.Text(), from.Text(), from.Flag()));

    void IHandCoded.Write(RecordWriter writer)
    {
        writer.Text(Topic);
        writer.Text(Group);
        writer.Flag(IsPaused);
    }

    internal override void ApplyTo(ConsumerGroup group, long nowUnixMs) => group.IsPaused = IsPaused;
}
