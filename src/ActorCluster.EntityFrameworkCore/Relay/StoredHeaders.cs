using System.Diagnostics;
using System.Text.Json;
using ActorCluster.Client.Wire;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>The headers of a row. One commit carries the messages of many traces, so each message names its own in W3C's headers.</summary>
internal static class StoredHeaders
{
    /// <summary>The application's headers and the current trace; null if there are none.</summary>
    public static string? Write(IReadOnlyDictionary<string, string>? own)
    {
        var headers = own?.ToDictionary() ?? [];
        if (Activity.Current is { Id: { } parent } activity && ActivityHeaders.IsInTrace(activity))
        {
            headers[ActivityHeaders.Parent] = parent;
            if (activity.TraceStateString is { Length: > 0 } state)
            {
                headers[ActivityHeaders.State] = state;
            }
        }

        return headers.Count > 0 ? JsonSerializer.Serialize(headers) : null;
    }

    public static Dictionary<string, string>? Read(string? stored) =>
        stored is null ? null : JsonSerializer.Deserialize<Dictionary<string, string>>(stored);

    public static ActivityContext TraceIn(string? stored)
    {
        var headers = Read(stored);
        var parent = headers?.GetValueOrDefault(ActivityHeaders.Parent);
        var state = headers?.GetValueOrDefault(ActivityHeaders.State);
        return ActivityContext.TryParse(parent, state, isRemote: true, out var trace) ? trace : default;
    }
}
