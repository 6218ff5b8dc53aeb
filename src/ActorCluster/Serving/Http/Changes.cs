using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Http;

/// <summary>A change without an effect succeeds, so that a client can repeat it. Its response says why nothing has changed.</summary>
internal static class Changes
{
    public const string Field = "unchanged";

    /// <param name="context">The request.</param>
    /// <param name="reply">The response's other fields.</param>
    /// <param name="unchanged">Why the request had no effect; null if it had one.</param>
    public static Task WriteAsync(HttpContext context, object reply, string? unchanged)
    {
        if (unchanged is null)
        {
            return HttpReplies.WriteAsync(context, reply);
        }

        var json = JsonSerializer.SerializeToNode(reply, reply.GetType(), HttpReplies.Json)!;
        json[Field] = unchanged;
        return HttpReplies.WriteAsync(context, json);
    }

    public static string OfPause(string subject, bool isPaused) => isPaused ? $"{subject} was paused already" : $"{subject} was not paused";
}
