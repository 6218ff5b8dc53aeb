using System.Buffers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Http;

/// <summary>Reads the body of a request whole.</summary>
internal static class RequestBodies
{
    /// <summary>No more is allocated for bytes that are only announced.</summary>
    private const long MaxAheadBytes = 2 << 20;

    /// <exception cref="BadRequestException">The node has no room for another large request.</exception>
    public static async Task<ReadOnlyMemory<byte>> ReadAsync(HttpContext context)
    {
        // Middleware of an application's may have read it before.
        var wasRead = !context.Request.Body.CanSeek && HasBegunToRead(context);
        if (context.Request.Body.CanSeek)
        {
            context.Request.Body.Position = 0;
        }

        var announced = context.Request.ContentLength;
        var body = new ArrayBufferWriter<byte>((int)Math.Min(announced ?? 1024, MemoryBudget.SmallBytes) + 1);
        while (await context.Request.Body.ReadAsync(body.GetMemory(), context.RequestAborted) is > 0 and var count)
        {
            body.Advance(count);
            if (body.WrittenCount > MemoryBudget.SmallBytes)
            {
                await AdmitAsync(context, announced ?? body.WrittenCount);
                body.GetMemory((int)Math.Clamp((announced ?? 0) - body.WrittenCount + 1, 1, MaxAheadBytes));
            }
        }

        if (body.WrittenCount == 0 && (announced is null ? wasRead : announced > 0))
        {
            throw new InvalidOperationException("middleware has read the body of the request: let it call EnableBuffering first");
        }

        if (body.WrittenCount > MemoryBudget.SmallBytes)
        {
            Uploads.Arrived(context);
        }

        return body.WrittenMemory;
    }

    /// <summary>The server fixes the limit of a body with its first read.</summary>
    private static bool HasBegunToRead(HttpContext context) =>
        context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: true }
        && context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: true };

    private static async ValueTask AdmitAsync(HttpContext context, long bytes)
    {
        if (context.Features.Get<Uploads>() is { } uploads && await uploads.AdmitAsync(context, bytes) is { } refusal)
        {
            if (HttpProtocol.IsHttp2(context.Request.Protocol))
            {
                await uploads.DelayRefusalAsync(context);
            }

            throw new BadRequestException(refusal.Message, StatusCodes.Status429TooManyRequests);
        }
    }
}
