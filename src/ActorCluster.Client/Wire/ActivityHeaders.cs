using System.Diagnostics;

namespace ActorCluster.Client.Wire;

/// <summary>The headers by which a request says to which trace it belongs (W3C, Trace Context).</summary>
internal static class ActivityHeaders
{
    public const string Parent = "traceparent";
    public const string State = "tracestate";

    /// <summary>The headers of the caller's trace; none outside a trace.</summary>
    public static (string Name, string Value)[] OfCaller()
    {
        if (Activity.Current is not { } activity || !IsInTrace(activity))
        {
            return [];
        }

        return activity.TraceStateString is { Length: > 0 } state ? [(Parent, activity.Id!), (State, state)] : [(Parent, activity.Id!)];
    }

    /// <summary>Adds them where the caller is in a trace.</summary>
    public static void Add(HttpRequestMessage message)
    {
        foreach (var (name, value) in OfCaller())
        {
            message.Headers.TryAddWithoutValidation(name, value);
        }
    }

    /// <summary>
    /// Whether a sampler has decided on an activity, or it goes on in a trace that began elsewhere. The decision not to sample must travel
    /// too. Frameworks make an activity without a source for each request where nobody listens.
    /// </summary>
    public static bool IsInTrace(Activity activity)
    {
        if (activity.IdFormat != ActivityIdFormat.W3C)
        {
            return false;
        }

        var root = activity;
        while (!activity.Recorded && root.Parent is { } parent)
        {
            root = parent;
        }

        return activity.Recorded || root.ParentSpanId != default || root.Source.Name.Length > 0;
    }
}
