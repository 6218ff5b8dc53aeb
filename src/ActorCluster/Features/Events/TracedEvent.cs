using System.ComponentModel;
using System.Diagnostics;

namespace ActorCluster.Events.Wire;

/// <content>The trace of an event for those who process it.</content>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class Event
{
    /// <summary>
    /// The trace in which it was published, as the parent of an <see cref="Activity"/> in which the event is processed; the default for none.
    /// </summary>
    public ActivityContext TraceContext => Core.TraceContext.Parse(Traceparent, Tracestate)?.ToActivityContext() ?? default;
}
