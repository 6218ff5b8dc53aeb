using System.Collections.Concurrent;
using System.Net;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Batching;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Tests.Client;

/// <summary>A server that answers as a node could, in an order that the test decides. The last answer is given again and again.</summary>
internal sealed class ScriptedNode : IAsyncDisposable
{
    private readonly WebApplication _web;
    private readonly Func<HttpContext, Task>[] _answers;
    private int _taken;

    private ScriptedNode(HttpProtocols protocols, Func<HttpContext, Task>[] answers)
    {
        _answers = answers;
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = protocols));
        _web = builder.Build();
        _web.Run(AnswerAsync);
    }

    /// <summary>host:port.</summary>
    public string Address => new Uri(_web.Urls.Single()).Authority;

    /// <summary>Method, path and query, and body of each request.</summary>
    public ConcurrentQueue<string> Calls { get; } = new();

    public static Task<ScriptedNode> StartAsync(params Func<HttpContext, Task>[] answers) => StartAsync(HttpProtocols.Http2, answers);

    public static async Task<ScriptedNode> StartAsync(HttpProtocols protocols, params Func<HttpContext, Task>[] answers)
    {
        var node = new ScriptedNode(protocols, answers);
        await node._web.StartAsync();
        return node;
    }

    /// <summary>An answer of the HTTP interface.</summary>
    public static Func<HttpContext, Task> Json(int status, string body) => context =>
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = "application/json";
        return context.Response.WriteAsync(body);
    };

    /// <summary>A stream of a cluster that ends after one event.</summary>
    public static Func<HttpContext, Task> EventOf(string cluster, int offset) => context =>
    {
        context.Response.Headers["actorcluster-cluster-id"] = cluster;
        return context.Response.WriteAsync(
            $$"""id: {{offset}}{{'\n'}}data: {"offset":{{offset}},"at":"2030-01-31T12:00:00Z","type":"","key":"","data":1}{{"\n\n"}}""");
    };

    /// <summary>A call of etcd's interface that fails.</summary>
    public static Func<HttpContext, Task> Refuse(int status, string message, string detail = "") => context =>
    {
        context.Response.ContentType = "application/grpc";
        context.Response.Headers["grpc-status"] = $"{status}";
        context.Response.Headers["grpc-message"] = message;
        context.Response.Headers["actorcluster-detail"] = detail;
        return Task.CompletedTask;
    };

    /// <summary>A put that is done, at revision 7.</summary>
    public static async Task PutAsync(HttpContext context)
    {
        context.Response.ContentType = "application/grpc";
        await context.Response.Body.WriteAsync(new byte[] { 0, 0, 0, 0, 4, 0x0A, 2, 0x18, 7 });
        context.Response.AppendTrailer("grpc-status", "0");
    }

    /// <summary>The connection is lost before an answer.</summary>
    public static Task Lose(HttpContext context)
    {
        context.Abort();
        return Task.CompletedTask;
    }

    /// <summary>Events as they stream, until the node stops.</summary>
    public static Func<HttpContext, Task> Stream(string text) => context =>
    {
        context.Response.ContentType = "text/event-stream";
        return context.Response.WriteAsync(text);
    };

    public async ValueTask DisposeAsync() => await _web.DisposeAsync();

    private async Task AnswerAsync(HttpContext context)
    {
        if (context.Request.Path.StartsWithSegments($"/{TopicMethods.Service}")
            || context.Request.Path.Value is CallProtocol.Method or CommitCall.Method)
        {
            // As an earlier release does. The client then takes the HTTP routes, with a request for each call.
            await Refuse(12, "unknown service")(context);
            return;
        }

        var call = $"{context.Request.Method} {context.Request.Path}{context.Request.QueryString}";
        using var reader = new StreamReader(context.Request.Body);
        var body = await reader.ReadToEndAsync();
        Calls.Enqueue(context.Request.ContentType is "application/json" or "application/octet-stream" ? $"{call} {body}" : call);
        await _answers[Math.Min(Interlocked.Increment(ref _taken), _answers.Length) - 1](context);
    }
}
