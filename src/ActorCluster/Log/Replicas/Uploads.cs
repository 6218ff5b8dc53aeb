using ActorCluster.Machine.Wire;
using ActorCluster.Replication.Requests;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Replicas;

/// <summary>
/// Decides when one space's large requests are read: when the node has memory for them, and the log is likely to take them. Until then a
/// request waits unread, which costs nothing. In HTTP/2 it is refused instead, because it would block the others on its connection.
/// Thread-safe.
/// </summary>
internal sealed class Uploads(UploadMemory memory, WriteThrottle throttle, TimeProvider time)
{
    /// <summary>A request is in memory four times: as the body, its parsed form, the command, and the command with its name.</summary>
    private const int CopiesOfBody = 4;

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(10);

    private static readonly Failure NoMemory = new()
    {
        Code = Failure.Types.Code.TooManyRequests,
        Message = "too many large requests arrive at this node at once (actorcluster.memory.transfer-bytes): "
            + "nothing was applied; repeat it later",
    };

    private readonly Line _withTimeout = new(MaxWait);
    private readonly Line _withoutTimeout = new(TimeSpan.MaxValue);
    private long _heldBytes;

    /// <summary>For the results of accepted work, which a backlog of new data must not lock out.</summary>
    public Uploads OfResults => field ??= new(memory, throttle, time) { IgnoresBacklog = true };

    private bool IgnoresBacklog { get; init; }

    private bool IsWanted => IgnoresBacklog || throttle.WantsUpload(Volatile.Read(ref _heldBytes) / CopiesOfBody);

    /// <summary>Marks the request as fully received. It no longer waits for its client, so it is not aborted as stalled.</summary>
    public static void Arrived(HttpContext context) => context.Features.Get<MemoryBudget.Claim>()?.Abort = null;

    /// <summary>
    /// Releases the memory before the request is answered. Call this if the request goes on to wait for something else, or if no server
    /// disposes of the request.
    /// </summary>
    public static void End(HttpContext context) => context.Features.Get<MemoryBudget.Claim>()?.Dispose();

    /// <summary>Waits for room, for a protocol whose connections carry one request at a time.</summary>
    public async Task<MemoryBudget.Claim> AdmitAsync(long bytes, Action abort, CancellationToken cancellation) =>
        (await WaitAsync(_withoutTimeout, bytes, abort, cancellation))!;

    /// <summary>Reserves memory for a request that has grown to <paramref name="bytes"/>, until the request is answered.</summary>
    /// <returns>The refusal; null if the request may be read further.</returns>
    public async ValueTask<Failure?> AdmitAsync(HttpContext context, long bytes)
    {
        if (context.Features.Get<MemoryBudget.Claim>() is { } held)
        {
            return TryGrow(held, bytes) ? null : Refuse();
        }

        var canWait = HttpProtocol.IsHttp11(context.Request.Protocol) || HttpProtocol.IsHttp10(context.Request.Protocol);
        var claim = canWait ? await WaitAsync(_withTimeout, bytes, context.Abort, context.RequestAborted) : TryTake(bytes, context.Abort);
        if (claim is null)
        {
            return Refuse();
        }

        context.Features.Set(claim);
        context.Response.RegisterForDispose(claim);
        return null;
    }

    /// <summary>Checks a large request that may have no claim, before it is parsed.</summary>
    /// <returns>The refusal; null if the log is likely to take it.</returns>
    public Failure? Check(HttpContext context) => IsWanted || context.Features.Get<MemoryBudget.Claim>() is not null ? null : Refuse();

    /// <summary>
    /// Delays a refusal while the log has a backlog. Otherwise clients that retry at once would keep the node busy with receiving.
    /// </summary>
    /// <param name="context">The request. In HTTP/2 its body is discarded first, so that it does not block its connection.</param>
    public async Task DelayRefusalAsync(HttpContext context)
    {
        if (IsWanted && throttle.QueuedCount == 0 && throttle.ThrottleTime == TimeSpan.Zero)
        {
            return;
        }

        // Clients that are refused together would return together, and leave the log idle in between.
        var delay = Task.Delay(MaxWait * (0.5 + Random.Shared.NextDouble()), time, context.RequestAborted);
        if (HttpProtocol.IsHttp2(context.Request.Protocol))
        {
            await context.Request.BodyReader.CopyToAsync(Stream.Null, context.RequestAborted);
        }

        await delay;
    }

    private Failure Refuse()
    {
        var refusal = IsWanted ? NoMemory : throttle.Refusal().Failure;
        throttle.NoteRefusal(isBulk: true);
        return refusal;
    }

    /// <summary>Only the first in line polls. It has waited longest, so it also gives up first.</summary>
    private async Task<MemoryBudget.Claim?> WaitAsync(Line line, long bytes, Action abort, CancellationToken cancellation)
    {
        var began = time.GetTimestamp();
        await line.First.WaitAsync(cancellation);
        try
        {
            while (true)
            {
                var claim = TryTake(bytes, abort);
                if (claim is not null || time.GetElapsedTime(began) >= line.Timeout)
                {
                    return claim;
                }

                await Task.Delay(PollEvery, time, cancellation);
            }
        }
        finally
        {
            line.First.Release();
        }
    }

    private MemoryBudget.Claim? TryTake(long bytes, Action abort)
    {
        if (!IsWanted)
        {
            return null;
        }

        if (memory.TryTake(bytes * CopiesOfBody, Volatile.Read(ref _heldBytes), abort) is not { } claim)
        {
            memory.AbortStalledFor(bytes * CopiesOfBody);
            return null;
        }

        Interlocked.Add(ref _heldBytes, claim.Bytes);
        claim.Released = () => Interlocked.Add(ref _heldBytes, -claim.Bytes);
        return claim;
    }

    private bool TryGrow(MemoryBudget.Claim claim, long bytes)
    {
        var before = claim.Bytes;
        claim.Moved();
        if (!claim.TryGrow(bytes * CopiesOfBody))
        {
            memory.AbortStalledFor((bytes * CopiesOfBody) - before);
            return false;
        }

        Interlocked.Add(ref _heldBytes, claim.Bytes - before);
        return true;
    }

    private sealed record Line(TimeSpan Timeout)
    {
        public SemaphoreSlim First { get; } = new(1);
    }
}
