using Akka.Event;

namespace ActorCluster.Runtime;

/// <summary>Begins each line with a space's name, because the replicas on a node all write the same lines to one log.</summary>
internal sealed class SpaceLogger(ILoggingAdapter inner, string space) : LoggingAdapterBase(inner.Formatter)
{
    public override bool IsDebugEnabled => inner.IsDebugEnabled;

    public override bool IsInfoEnabled => inner.IsInfoEnabled;

    public override bool IsWarningEnabled => inner.IsWarningEnabled;

    public override bool IsErrorEnabled => inner.IsErrorEnabled;

    protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null) =>
        inner.Log(logLevel, cause, "Space {0}: {1}", space, $"{message}");
}
