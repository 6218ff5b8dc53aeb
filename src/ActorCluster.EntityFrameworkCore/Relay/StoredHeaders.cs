using System.Diagnostics;
using System.Text.Json;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>The headers of a row. One commit carries the messages of many traces, so each message names its own in W3C's headers.</summary>
internal static class StoredHeaders
{
    private const string Parent = "traceparent";
    private const string State = "tracestate";

    /// <summary>The application's headers and the current trace; null if there are none.</summary>
    public static string? Write(IReadOnlyDictionary<string, string>? own)
    {
        var headers = own?.ToDictionary() ?? [];
        if (Activity.Current is { IdFormat: ActivityIdFormat.W3C, Id: { } parent } activity && IsInTrace(activity))
        {
            headers[Parent] = parent;
            if (activity.TraceStateString is { Length: > 0 } state)
            {
                headers[State] = state;
            }
        }

        return headers.Count > 0 ? JsonSerializer.Serialize(headers) : null;
    }

    public static Dictionary<string, string>? Read(string? stored) =>
        stored is null ? null : JsonSerializer.Deserialize<Dictionary<string, string>>(stored);

    public static ActivityContext TraceIn(string? stored) => Read(stored) is { } headers
        && ActivityContext.TryParse(headers.GetValueOrDefault(Parent), headers.GetValueOrDefault(State), isRemote: true, out var trace)
            ? trace
            : default;

    /// <summary>Sampled, or begun elsewhere. ASP.NET Core makes an activity for each request, also without tracing.</summary>
    private static bool IsInTrace(Activity activity)
    {
        var root = activity;
        while (root.Parent is { } parent)
        {
            root = parent;
        }

        return activity.Recorded || root.ParentSpanId != default;
    }
}
