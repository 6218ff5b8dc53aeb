using System.Diagnostics;
using System.Net;
using Akka.Event;

namespace ActorCluster.Tls;

/// <summary>Logs only some failed handshakes, because whoever is refused tries again several times a second.</summary>
internal sealed class HandshakeWarnings(ILoggingAdapter log)
{
    private static readonly TimeSpan WarnEvery = TimeSpan.FromSeconds(10);

    private long _warnedAt;

    public void Add(string other, string reason, EndPoint? place)
    {
        var last = Volatile.Read(ref _warnedAt);
        if ((last == 0 || Stopwatch.GetElapsedTime(last) > WarnEvery)
            && Interlocked.CompareExchange(ref _warnedAt, Stopwatch.GetTimestamp(), last) == last)
        {
            log.Warning("TLS with {0} has failed; {1} (at {2})", other, reason, place);
        }
    }
}
