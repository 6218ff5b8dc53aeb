using System.Collections.Concurrent;
using ActorCluster.ObjectStores;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.MultiNode.Tests.ObjectStores;

/// <summary>A bucket that deletes nothing, and refuses the first write to an existing key as too frequent.</summary>
public sealed class StrictBucketTests
{
    private readonly ConcurrentDictionary<string, byte[]> _objects = [];
    private readonly ConcurrentDictionary<string, bool> _throttled = [];

    [Fact]
    public async Task An_immutable_and_throttled_bucket_passes_the_probe()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        await using var server = builder.Build();
        server.Run(RespondAsync);
        await server.StartAsync();
        using var store = ObjectStore.Open(ObjectServer.MockLocation(server.Urls.Single()), keyFile: null);

        Assert.True(await store.CreateAsync("a", new byte[] { 1 }, default));

        Assert.Equal([1], await store.GetAsync("a", default));
        Assert.Single(_throttled);
        Assert.Contains("AccessDenied", (await Assert.ThrowsAsync<ObjectStoreException>(() => store.DeleteAsync("a", default))).Message);
    }

    private static Task RefuseAsync(HttpContext context, int status, string code)
    {
        context.Response.StatusCode = status;
        return context.Response.WriteAsync($"<Error><Code>{code}</Code><Message>refused</Message></Error>");
    }

    private async Task RespondAsync(HttpContext context)
    {
        var key = context.Request.Path.ToString();
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        switch (context.Request.Method)
        {
            case "GET":
                await context.Response.Body.WriteAsync(_objects[key]);
                break;
            case "DELETE":
                await RefuseAsync(context, StatusCodes.Status403Forbidden, "AccessDenied");
                break;
            case "PUT" when _objects.TryAdd(key, body.ToArray()):
                break;
            case "PUT" when _throttled.TryAdd(key, true):
                await RefuseAsync(context, StatusCodes.Status429TooManyRequests, "ServiceUnavailable");
                break;
            default:
                await RefuseAsync(context, StatusCodes.Status412PreconditionFailed, "PreconditionFailed");
                break;
        }
    }
}
