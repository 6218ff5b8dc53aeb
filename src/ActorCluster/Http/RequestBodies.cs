using System.Buffers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Http;

/// <summary>Reads the body of a request whole.</summary>
internal static class RequestBodies
{
    /// <summary>What a body of unknown length counts for at most, because an application may allow very large ones.</summary>
    private const long UsualLimitBytes = 2 << 20;

    /// <exception cref="BadRequestException">The node has no room for another large request.</exception>
    public static async Task<ReadOnlyMemory<byte>> ReadAsync(HttpContext context)
    {
        var (announced, isLarge) = (context.Request.ContentLength, false);
        var body = new ArrayBufferWriter<byte>((int)Math.Min(announced ?? 1024, MemoryBudget.SmallBytes) + 1);
        while (await context.Request.Body.ReadAsync(body.GetMemory(), context.RequestAborted) is > 0 and var count)
        {
            body.Advance(count);
            if (!isLarge && body.WrittenCount > MemoryBudget.SmallBytes)
            {
                isLarge = true;
                var limit = context.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize ?? long.MaxValue;
                Admit(context, announced ?? Math.Min(limit, UsualLimitBytes));
                body.GetMemory((int)Math.Clamp((announced ?? 0) - body.WrittenCount + 1, 1, UsualLimitBytes));
            }
        }

        if (isLarge)
        {
            Uploads.Arrived(context);
        }

        return body.WrittenMemory;
    }

    private static void Admit(HttpContext context, long bytes)
    {
        if (context.Features.Get<Uploads>()?.TryAdmit(context, bytes) == false)
        {
            throw new BadRequestException(Uploads.Refusal.Message, StatusCodes.Status429TooManyRequests);
        }
    }
}
