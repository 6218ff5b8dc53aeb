using System.Security.Cryptography;
using System.Text;
using ActorCluster.Http;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Hosting.Dashboard;

/// <summary>Serves the files of the folder Assets, which are embedded in the assembly.</summary>
internal static class PageFiles
{
    /// <summary>The browser loads nothing from elsewhere, makes no markup from strings, and shows the page in no frame.</summary>
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";

    /// <summary>The page names its files by relative addresses, so it also works behind a proxy that adds a path.</summary>
    /// <param name="context">The request.</param>
    /// <param name="toUi">The way from the requested path to <c>ui/</c>.</param>
    public static Task IndexAsync(HttpContext context, string toUi)
    {
        var last = (context.Request.PathBase + context.Request.Path).Value?.Split('/')[^1];
        var here = string.IsNullOrEmpty(last) ? "" : $"{Uri.EscapeDataString(last)}/";
        var html = Encoding.UTF8.GetString(Read("index.html")!).Replace("{files}", $"{here}{toUi}files", StringComparison.Ordinal);
        return WriteAsync(context, Encoding.UTF8.GetBytes(html), "text/html");
    }

    public static Task FileAsync(HttpContext context)
    {
        var name = (string)context.Request.RouteValues["file"]!;
        var type = Path.GetExtension(name) switch
        {
            ".js" => "text/javascript",
            ".css" => "text/css",
            ".svg" => "image/svg+xml",
            _ => null,
        };
        return type is not null && Read(name) is { } bytes
            ? WriteAsync(context, bytes, type)
            : HttpReplies.FailAsync(context, StatusCodes.Status404NotFound, "not_found", $"the page has no file {name}");
    }

    /// <summary>The browser asks again at each load, so it never mixes the files of two releases.</summary>
    private static async Task WriteAsync(HttpContext context, byte[] bytes, string type)
    {
        var headers = context.Response.Headers;
        headers.ETag = $"\"{Convert.ToHexStringLower(SHA256.HashData(bytes), 0, 12)}\"";
        headers.CacheControl = "no-cache";
        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        if (context.Request.Headers.IfNoneMatch == headers.ETag)
        {
            context.Response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        headers.ContentType = $"{type}; charset=utf-8";
        headers.ContentLength = bytes.Length;
        await context.Response.Body.WriteAsync(bytes, context.RequestAborted);
    }

    private static byte[]? Read(string name)
    {
        using var stream = typeof(PageFiles).Assembly.GetManifestResourceStream($"page.{name}");
        if (stream is null)
        {
            return null;
        }

        var bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        return bytes;
    }
}
