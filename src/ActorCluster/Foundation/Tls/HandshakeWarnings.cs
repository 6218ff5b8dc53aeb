using System.Diagnostics;
using System.Net;
using Akka.Event;

namespace ActorCluster.Tls;

/// <summary>Logs only some failed handshakes, because whoever is refused tries again several times a second.</summary>
internal sealed class HandshakeWarnings(ILoggingAdapter log)
{
    private const int MaxLinesOfPeriod = 10;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly HashSet<(IPAddress? Machine, string Reason)> _logged = [];
    private long _periodBegan;

    public void Add(string other, string reason, EndPoint? place)
    {
        lock (_logged)
        {
            if (Stopwatch.GetElapsedTime(_periodBegan) > Period)
            {
                _periodBegan = Stopwatch.GetTimestamp();
                _logged.Clear();
            }

            if (_logged.Count < MaxLinesOfPeriod && _logged.Add(((place as IPEndPoint)?.Address, reason)))
            {
                log.Warning("TLS with {0} has failed; {1} (at {2})", other, reason, place);
            }
        }
    }
}
