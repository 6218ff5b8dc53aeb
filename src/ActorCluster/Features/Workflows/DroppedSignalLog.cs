using ActorCluster.Core.Workflows;
using Akka.Event;

namespace ActorCluster.Workflows;

/// <summary>Warns of the signals that the rules drop, in a limited number of lines each minute. One thread calls it at a time.</summary>
internal sealed class DroppedSignalLog(ILoggingAdapter log, TimeProvider time)
{
    private const int LinesPerPeriod = 20;

    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private DateTimeOffset _periodEnd;
    private int _lines;
    private long _omitted;

    public void Warn(SignalDropped dropped)
    {
        if (time.GetUtcNow() is var now && now >= _periodEnd)
        {
            _periodEnd = now + Period;
            _lines = 0;
        }

        if (_lines == LinesPerPeriod)
        {
            _omitted++;
            return;
        }

        var others = _omitted > 0 ? $" ({_omitted} others were not logged)" : "";
        var cause = PlainText.OneLine(dropped.Cause);
        log.Warning("The signal '{0}' for '{1}' is dropped, because {2}{3}", dropped.Signal, dropped.Id, cause, others);
        _lines++;
        _omitted = 0;
    }
}
