using System.Collections.Concurrent;
using System.Net;
using System.Text;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Batching;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Tests.Client;

/// <summary>A server that answers as a node could, in an order that the test decides. The last answer is given again and again.</summary>
internal sealed class ScriptedNode : IAsyncDisposable
{
    private const int FrameHeaderBytes = 5;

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

    /// <summary>An answer of the HTTP interface. A success also fits the acknowledgement that a member then sends over gRPC.</summary>
    public static Func<HttpContext, Task> Json(int status, string body) => context =>
    {
        if (status == 200 && context.Request.Path == TopicMethods.Acknowledge)
        {
            return Messages(new P.AcknowledgeResponse())(context);
        }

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

    /// <summary>A gRPC call that fails. A proxy names no <paramref name="code"/>.</summary>
    public static Func<HttpContext, Task> Refuse(int status, string message, string detail = "", string? code = null) => context =>
    {
        context.Response.ContentType = "application/grpc";
        context.Response.Headers["grpc-status"] = $"{status}";
        context.Response.Headers["grpc-message"] = message;
        context.Response.Headers["actorcluster-detail"] = detail;
        context.Response.Headers[FailureCodes.Header] = code;
        return Task.CompletedTask;
    };

    /// <summary>A gRPC call that a node without a leader refuses.</summary>
    public static Task NoLeader(HttpContext context) =>
        Refuse(14, GrpcException.NoLeaderText, "no leader was known for 5 s", ErrorCodes.Unavailable)(context);

    /// <summary>A gRPC call that succeeds with these messages.</summary>
    public static Func<HttpContext, Task> Messages(params IMessage[] messages) => async context =>
    {
        context.Response.ContentType = "application/grpc";
        await context.Response.Body.WriteAsync(messages.SelectMany(GrpcClient.Frame).ToArray());
        context.Response.AppendTrailer("grpc-status", "0");
    };

    /// <summary>A gRPC subscription that ends after the events of these offsets.</summary>
    public static Func<HttpContext, Task> Subscription(string cluster, params int[] offsets) => context =>
    {
        context.Response.Headers[FollowedCluster.Header] = cluster;
        return Messages(new P.EventPage(), new P.EventPage { Events = { offsets.Select(EventAt) } })(context);
    };

    /// <summary>The response to a sharing member's gRPC call for events.</summary>
    public static Func<HttpContext, Task> Received(bool hasLeader, params int[] offsets) => Messages(
        new P.ReceiveResponse { Generation = 1, RedeliverAfterMs = 30_000, NoLeader = !hasLeader, Events = { offsets.Select(EventAt) } });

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

    private static P.Event EventAt(int offset) => new() { Offset = offset, Data = ByteString.CopyFromUtf8("1"), Delivery = 1 };

    private async Task AnswerAsync(HttpContext context)
    {
        if (context.Request.Path.Value is CallProtocol.Method)
        {
            // As a proxy may. The client then sends a request for each call.
            await Refuse(12, "unknown service")(context);
            return;
        }

        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        var text = context.Request switch
        {
            { ContentType: "application/json" or "application/octet-stream" } => $" {Encoding.UTF8.GetString(body.ToArray())}",
            { Path.Value: TopicMethods.Receive } => TextOf(P.ReceiveRequest.Parser),
            { Path.Value: TopicMethods.Acknowledge } => TextOf(P.AcknowledgeRequest.Parser),
            { Path.Value: TopicMethods.Subscribe } => TextOf(P.SubscribeRequest.Parser),
            _ => "",
        };
        Calls.Enqueue($"{context.Request.Method} {context.Request.Path}{context.Request.QueryString}{text}");
        await _answers[Math.Min(Interlocked.Increment(ref _taken), _answers.Length) - 1](context);

        string TextOf(MessageParser parser) => $" {parser.ParseFrom(body.ToArray().AsSpan(FrameHeaderBytes))}";
    }
}
