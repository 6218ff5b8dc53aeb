using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace ActorCluster.MultiNode.Tests.ObjectStores;

/// <summary>An empty S3 bucket, the token service and the SSO portal, on one loopback port. Each login gets a made-up key.</summary>
internal sealed class AwsMock : IAsyncDisposable
{
    private const string Expiration = "2099-01-01T00:00:00Z";

    private readonly ConcurrentQueue<string> _listedBy = [];
    private readonly WebApplication _server;

    private AwsMock()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        _server = builder.Build();
        _server.Run(async context => await context.Response.WriteAsync(await RespondAsync(context.Request)));
    }

    public string Url => _server.Urls.Single();

    /// <summary>The signature of each request that has listed the bucket. It begins with the key's name.</summary>
    public IReadOnlyCollection<string> ListedBy => _listedBy;

    public static async Task<AwsMock> StartAsync()
    {
        var mock = new AwsMock();
        await mock._server.StartAsync();
        return mock;
    }

    /// <summary>Hides the machine's cloud settings from a process, and sends all its requests here.</summary>
    public void Confine(ProcessStartInfo start, string home)
    {
        var settings = start.Environment.Keys.Where(name =>
            name.StartsWith("AWS_", StringComparison.Ordinal) || name.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase));
        foreach (var name in settings.ToList())
        {
            start.Environment.Remove(name);
        }

        start.Environment["HOME"] = home;
        start.Environment["AWS_EC2_METADATA_DISABLED"] = "true";
        start.Environment["AWS_REGION"] = "eu-west-1";
        start.Environment["AWS_ENDPOINT_URL"] = Url;
        start.Environment["ALL_PROXY"] = Url;
        start.Environment["NO_PROXY"] = "127.0.0.1";
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private async Task<string> RespondAsync(HttpRequest request)
    {
        if (request.HasFormContentType)
        {
            var action = (await request.ReadFormAsync())["Action"];
            return $"<{action}Response><{action}Result><Credentials><AccessKeyId>{action}</AccessKeyId><SecretAccessKey>b</SecretAccessKey>"
                + $"<SessionToken>c</SessionToken><Expiration>{Expiration}</Expiration></Credentials></{action}Result></{action}Response>";
        }

        if (request.Path.StartsWithSegments("/federation"))
        {
            return """{"roleCredentials":{"accessKeyId":"Sso","secretAccessKey":"b","sessionToken":"c","expiration":4070908800000}}""";
        }

        if (request.Query.ContainsKey("list-type"))
        {
            _listedBy.Enqueue(request.Headers.Authorization.ToString().Split("Credential=")[^1]);
        }

        return "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>";
    }
}
