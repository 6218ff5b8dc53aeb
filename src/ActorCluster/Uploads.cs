using ActorCluster.Machine.Wire;
using Microsoft.AspNetCore.Http;

namespace ActorCluster;

/// <summary>
/// Gives large requests room while they arrive. They are refused instead of delayed: in HTTP/2 a request that is not read blocks the
/// others of its connection.
/// </summary>
internal sealed class Uploads(MemoryBudget budget)
{
    /// <summary>The body, its parsed form, the command, and the command with its name.</summary>
    private const int CopiesOfBody = 4;

    public static readonly Failure Refusal = new()
    {
        Code = Failure.Types.Code.TooManyRequests,
        Message = "too many large requests arrive at this node at once (actorcluster.memory.transfer-bytes): "
            + "nothing was applied; repeat it later",
    };

    public bool IsExhausted => budget.IsExhausted;

    /// <summary>From now on the request does not wait for its client, and is not aborted.</summary>
    public static void Arrived(HttpContext context) => context.Features.Get<MemoryBudget.Claim>()?.Abort = null;

    /// <summary>Gives the room back before the answer: the request waits for something else, or no server disposes of it.</summary>
    public static void End(HttpContext context) => context.Features.Get<MemoryBudget.Claim>()?.Dispose();

    /// <summary>More of a large request has arrived: it needs room for so many bytes, until it is answered.</summary>
    public bool TryAdmit(HttpContext context, long bytes)
    {
        bytes *= CopiesOfBody;
        var claim = context.Features.Get<MemoryBudget.Claim>();
        if (claim is null && (claim = budget.TryTake(bytes, context.Abort)) is not null)
        {
            context.Features.Set(claim);
            context.Response.RegisterForDispose(claim);
        }

        claim?.Moved();
        if (claim?.TryGrow(bytes) == true)
        {
            return true;
        }

        budget.AbortStalledFor(bytes - (claim?.Bytes ?? 0));
        return false;
    }
}
