using ActorCluster.Machine.Wire;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Replicas;

/// <summary>
/// Reserves memory for large requests while they arrive. A request that does not fit is refused instead of delayed, because in HTTP/2 an
/// unread request blocks the other requests on its connection.
/// </summary>
internal sealed class Uploads(MemoryBudget budget)
{
    /// <summary>A request is in memory four times: as the body, its parsed form, the command, and the command with its name.</summary>
    private const int CopiesOfBody = 4;

    public static readonly Failure Refusal = new()
    {
        Code = Failure.Types.Code.TooManyRequests,
        Message = "too many large requests arrive at this node at once (actorcluster.memory.transfer-bytes): "
            + "nothing was applied; repeat it later",
    };

    public bool IsExhausted => budget.IsExhausted;

    /// <summary>Waits for room, for a protocol whose connections carry one request at a time.</summary>
    public Task<MemoryBudget.Claim> AdmitAsync(long bytes, Action abort, CancellationToken cancellation) =>
        budget.TakeAsync(bytes * CopiesOfBody, abort, cancellation);

    /// <summary>Marks the request as fully received. It no longer waits for its client, so it is not aborted as stalled.</summary>
    public static void Arrived(HttpContext context) => context.Features.Get<MemoryBudget.Claim>()?.Abort = null;

    /// <summary>
    /// Releases the memory before the request is answered. Call this if the request goes on to wait for something else, or if no server
    /// disposes of the request.
    /// </summary>
    public static void End(HttpContext context) => context.Features.Get<MemoryBudget.Claim>()?.Dispose();

    /// <summary>
    /// Reserves memory for a request that has grown to <paramref name="bytes"/>, until the request is answered. Returns false if the budget
    /// has no room.
    /// </summary>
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
