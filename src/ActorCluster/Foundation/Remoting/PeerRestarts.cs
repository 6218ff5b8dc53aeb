using Akka.Actor;

namespace ActorCluster.Remoting;

/// <summary>
/// Keeps remoting from confusing a peer's process with the one before it. If the system that calls is not the one that has answered,
/// remoting takes the caller for the newer one and quarantines the other, which ends that node. But it also holds calls back while it
/// dials. For example: n2 dials n1, which is down. A process of n1 calls n2 and dies. The next one answers n2, which only now looks at the
/// call of the dead one. So one of two such connections is closed here, and remoting makes it again.
/// </summary>
internal sealed class PeerRestarts
{
    // Far more than a cluster has. Other programs may call from ever new addresses.
    private const int MaxRemembered = 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Peer> _peers = [];

    /// <summary>Call it before dialling. The result is for <see cref="AdmitsAnswer"/>.</summary>
    public int BeginDial(Address address)
    {
        lock (_gate)
        {
            return At(address.Host, address.Port).Round;
        }
    }

    /// <summary>False while another system is connected at the caller's address. The connection to a dead one soon ends.</summary>
    public bool AdmitsCall(PeerGreeting caller)
    {
        lock (_gate)
        {
            var peer = At(caller.Host, caller.Port);
            if (peer.Answered is (var id, { IsCompleted: false }))
            {
                return id == caller.SystemId;
            }

            // Of two, one differs from whichever answers.
            if (peer.Callers.Count < 2)
            {
                peer.Callers.Add(caller.SystemId);
            }

            return true;
        }
    }

    /// <summary>
    /// False if remoting may hold back the call of another system: it lets go of calls when its dial fails. Then all dials that are under
    /// way fail, because remoting does not say which of them it still waits for.
    /// </summary>
    public bool AdmitsAnswer(PeerGreeting answer, int round, Task whenClosed)
    {
        lock (_gate)
        {
            var peer = At(answer.Host, answer.Port);
            if (peer.Callers.Any(id => id != answer.SystemId))
            {
                peer.Round++;
            }

            peer.Callers.Clear();
            if (peer.Round == round)
            {
                peer.Answered = (answer.SystemId, whenClosed);
            }

            return peer.Round == round;
        }
    }

    private Peer At(string host, long? port)
    {
        if (_peers.Count > MaxRemembered)
        {
            _peers.Clear();
        }

        var place = PeerGreeting.PlaceOf(host, port);
        return _peers.TryGetValue(place, out var known) ? known : _peers[place] = new Peer();
    }

    private sealed class Peer
    {
        /// <summary>The systems that have called while none was reached.</summary>
        public HashSet<ulong> Callers { get; } = [];

        public (ulong SystemId, Task WhenClosed)? Answered { get; set; }

        public int Round { get; set; }
    }
}
