using System.Buffers.Binary;
using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using ActorCluster.Client.Wire;
using ActorCluster.Routing;
using Google.Protobuf;

namespace ActorCluster.Tests.Duties;

/// <summary>A response. Its status is 0 for a success, else that of HTTP or gRPC. Of a stream it has the first message.</summary>
internal sealed record Reply(int Status, string Text);

/// <summary>Sends samples to a node's client port. Streams stay open until this is disposed, so a worker keeps its items.</summary>
internal sealed class RouteCalls(string address, RouteTable routes, string peer) : IDisposable
{
    private const int FrameHeaderBytes = 5;

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://{address}") };
    private readonly List<HttpResponseMessage> _responses = [];
    private readonly Stack<string> _texts = [];

    /// <param name="sample">The request.</param>
    /// <param name="user">Has the password "pw"; null sends no login.</param>
    /// <param name="space">Null names none.</param>
    public async Task<Reply> SendAsync(RouteCase sample, string? user, string? space)
    {
        var method = routes.Methods.GetValueOrDefault(sample.Name);
        var json = RouteCase.ToJson(sample.Body, ValueOf);
        using var request = method is null ? HttpRequestOf(sample.Request, json) : GrpcRequestOf(method, json);
        if (user is not null)
        {
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:pw")));
        }

        if (space is not null)
        {
            request.Headers.Add(SpaceHeader.Name, space);
        }

        var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        _responses.Add(response);
        var reply = method is null
            ? new(response.IsSuccessStatusCode ? 0 : (int)response.StatusCode, await response.Content.ReadAsStringAsync())
            : await ReadAsync(method, response).WaitAsync(LocalCluster.Patience);
        _texts.Push(reply.Text);
        return reply;
    }

    public void Dispose()
    {
        _responses.ForEach(response => response.Dispose());
        _http.Dispose();
    }

    private static HttpRequestMessage HttpRequestOf(string request, string json) =>
        new(HttpMethod.Parse(request.Split(' ')[0]), request.Split(' ')[1]) { Content = json == "{}" ? null : new StringContent(json) };

    private static HttpRequestMessage GrpcRequestOf(GrpcRoute method, string json)
    {
        byte[] frame = [.. new byte[FrameHeaderBytes], .. JsonParser.Default.Parse(json, method.Request).ToByteArray()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), frame.Length - FrameHeaderBytes);
        return new(HttpMethod.Post, method.Path)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(frame) { Headers = { { "content-type", "application/grpc" } } },
        };
    }

    private static async Task<Reply> ReadAsync(GrpcRoute method, HttpResponseMessage response)
    {
        var stream = await response.Content.ReadAsStreamAsync();
        var header = new byte[FrameHeaderBytes];
        if (await stream.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false) == 0)
        {
            var fields = response.Headers.Concat(response.TrailingHeaders).ToLookup(each => each.Key, each => each.Value.Single());
            var reasons = string.Join(' ', fields["grpc-message"].Concat(fields[GrpcException.DetailHeader]));
            return new(int.Parse(fields["grpc-status"].Single(), null), Uri.UnescapeDataString(reasons));
        }

        var bytes = new byte[BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1))];
        await stream.ReadExactlyAsync(bytes);
        var text = JsonFormatter.Default.Format(method.Response.Parser.ParseFrom(bytes));

        // A worker's stream may ping before it has work.
        return text.Contains("healthPing") ? await ReadAsync(method, response) : new(0, text);
    }

    /// <summary>A field that no response has had is 1. That is so where all requests are refused.</summary>
    private string ValueOf(string variable) => variable switch
    {
        "now" => $"{DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()}",
        "peer" => peer,
        _ => _texts.Select(text => Regex.Match(text, $"\"{variable}\": ?\"?(\\w+)")).FirstOrDefault(found => found.Success)?.Groups[1].Value
            ?? "1",
    };
}
