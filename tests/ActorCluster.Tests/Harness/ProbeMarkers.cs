using Akka.Actor;
using Akka.TestKit;

namespace ActorCluster.Tests.Harness;

/// <summary>Shows by the order of messages that none was sent. A short wait would pass on any slow machine.</summary>
internal static class ProbeMarkers
{
    /// <summary>Sends a marker, which must be the probe's next message. The sender under test must have finished its work.</summary>
    /// <param name="probe">Must have no unread message.</param>
    /// <param name="through">The actor that forwards to the probe, if there is one.</param>
    public static void ExpectNothingSoFar(this TestProbe probe, ICanTell? through = null)
    {
        const string Marker = "nothing so far";
        (through ?? probe.Ref).Tell(Marker, ActorRefs.NoSender);
        probe.ExpectMsg(Marker);
    }
}
