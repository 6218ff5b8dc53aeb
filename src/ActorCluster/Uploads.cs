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
    public const int CopiesOfBody = 4;

    public static readonly Failure Refusal = new()
    {
        Code = Failure.Types.Code.TooManyRequests,
        Message = "too many large requests arrive at this node at once (actorcluster.memory.transfer-bytes): "
            + "nothing was applied; repeat it later",
    };

    public bool IsExhausted => budget.IsExhausted;

    /// <summary>From now on the request does not wait for its client, and is not aborted.</summary>
    public static void Arrived(HttpContext context) => context.Features.Get<MemoryBudget.Claim>()?.Abort = null;

    /// <summary>For a request that no server disposes of.</summary>
    public static void End(HttpContext context) => context.Features.Get<MemoryBudget.Claim>()?.Dispose();

    /// <summary>Claims room until the request is answered, unless it has some already.</summary>
    public bool TryAdmit(HttpContext context, long bytes)
    {
        if (context.Features.Get<MemoryBudget.Claim>() is not null)
        {
            return true;
        }

        if (budget.TryTake(bytes * CopiesOfBody, context.Abort) is not { } claim)
        {
            budget.AbortStalled();
            return false;
        }

        context.Features.Set(claim);
        context.Response.RegisterForDispose(claim);
        return true;
    }
}
