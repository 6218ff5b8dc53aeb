using ActorCluster.Members;
using ActorCluster.Spaces.Replicas;

namespace ActorCluster.Spaces.Transport;

/// <summary>Composes this node's beat, and decides when it is sent.</summary>
internal sealed class BeatSender(
    NodeBeats beats, HostedSpaces held, NodeView view, MemberControl control, KafkaAddress kafka, string zone, TimeProvider time)
{
    public const int BeatMs = 1000;

    /// <summary>A tick that comes this much too early still sends the beat.</summary>
    private const int EarlyMs = 100;

    private long _dueMs;

    /// <summary>Makes the next beat due at once. Any thread may call this.</summary>
    public void Hurry() => Volatile.Write(ref _dueMs, 0);

    public void SendIfDue(bool isPlanConfirmed)
    {
        var beat = OwnBeat(isPlanConfirmed);
        if (time.NowMs + EarlyMs >= Volatile.Read(ref _dueMs) || !beat.HasRolesOf(beats.Of(view.Name)))
        {
            Volatile.Write(ref _dueMs, time.NowMs + BeatMs);
            beats.Send(beat);
        }
    }

    private NodeBeat OwnBeat(bool isPlanConfirmed)
    {
        var beat = new NodeBeat(zone, control.IsAside, kafka.Current, view.Machine.Applied.Index.Value, [], [])
        {
            IsPlanConfirmed = isPlanConfirmed,
        };
        foreach (var hosted in held.All)
        {
            beat.Held[hosted.Space.Layout.Group] = hosted.Applied;
            if (hosted.IsWanted)
            {
                beat.Wanted.Add(hosted.Space.Layout.Group);
            }

            if (hosted.Report is { } report)
            {
                beat.Replicas[hosted.Space.Layout.Group] = report;
            }
            else if (hosted.Bytes is { } bytes)
            {
                beat.SleptBytes[hosted.Space.Layout.Group] = bytes;
            }
        }

        return beat;
    }
}
