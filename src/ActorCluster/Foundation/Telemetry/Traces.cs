using System.Diagnostics;
using ActorCluster.Client.Wire;
using ActorCluster.Core;

namespace ActorCluster.Telemetry;

/// <summary>
/// The spans of all nodes in this process. Nodes begin no trace of their own: there is a span only where a request is part of a trace, and
/// somebody listens. Where nobody does, the trace is handed on as it came.
/// </summary>
internal static class Traces
{
    /// <summary>What listeners know the spans by.</summary>
    public static readonly ActivitySource Source = new("ActorCluster");

    private static readonly AsyncLocal<TraceContext?> Given = new();

    /// <summary>
    /// The place in a trace at which the caller is; null where there is none. An activity that ASP.NET has made for no listener is passed
    /// over for the trace that the request named.
    /// </summary>
    public static TraceContext? Current
    {
        get
        {
            var given = Given.Value;
            return Activity.Current is { } activity && (given is null || IsSpan(activity)) ? Of(activity) : given;
        }
    }

    /// <summary>From now on the caller is at a place in a trace that came from elsewhere, or in none.</summary>
    public static void Enter(TraceContext? given) => Given.Value = given;

    /// <summary>Whether an activity is made for a listener.</summary>
    public static bool IsSpan(Activity activity) => activity.Source.Name.Length > 0;

    /// <summary>Begins the span of something that is done within a trace.</summary>
    /// <param name="kind">Its kind.</param>
    /// <param name="verb">The first word of its name.</param>
    /// <param name="subject">The rest of its name; null for none.</param>
    /// <returns>The span, which ends when it is disposed; null where nobody listens, or the caller is in no trace.</returns>
    public static Activity? Begin(ActivityKind kind, string verb, string? subject = null)
    {
        if (!Source.HasListeners() || Current is not { } parent)
        {
            return null;
        }

        var name = subject is null ? verb : $"{verb} {subject}";
        return Activity.Current?.Id == parent.Parent ? Source.StartActivity(name, kind) : Begin(parent, kind, name);
    }

    /// <summary>Begins a span at a place in a trace; null where nobody listens.</summary>
    public static Activity? Begin(TraceContext parent, ActivityKind kind, string name)
    {
        try
        {
            return Source.HasListeners() ? Source.StartActivity(name, kind, parent.ToActivityContext()) : null;
        }
        catch (Exception cause)
        {
            ObserverFailures.Report("an ActivityListener", cause);
            return null;
        }
    }

    /// <summary>Ends the span of work whose outcome no listener may change.</summary>
    public static void End(Activity? span)
    {
        try
        {
            span?.Dispose();
        }
        catch (Exception cause)
        {
            ObserverFailures.Report("an ActivityListener", cause);
        }
    }

    /// <summary>Says that what a span stands for has failed.</summary>
    /// <param name="span">The span; null where there is none.</param>
    /// <param name="type">Which error, in a word.</param>
    /// <param name="message">What happened.</param>
    public static void Fail(this Activity? span, string type, string? message = null) =>
        span?.SetTag("error.type", type).SetStatus(ActivityStatusCode.Error, message);

    private static TraceContext? Of(Activity activity) =>
        ActivityHeaders.IsInTrace(activity) ? TraceContext.Parse(activity.Id, activity.TraceStateString) : null;
}
