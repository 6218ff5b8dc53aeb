using System.Buffers.Binary;
using System.Net;
using ActorCluster.Hosting;
using ActorCluster.Server.Nodes;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Access;

/// <summary>A node with authentication on, served at its own addresses and under a path of an application.</summary>
public sealed class GuardedNode : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0 });
    private WebApplication _application = null!;

    public ClusterNode Node { get; private set; } = null!;

    public ClientListener Listener { get; private set; } = null!;

    public string Client => $"http://{Node.Settings.Self.Client}";

    public string Http => $"http://{Node.Settings.Self.Http}";

    public string Mapped => $"{_application.Urls.Single()}/api/v1/cluster";

    public async Task InitializeAsync()
    {
        string[] at = [.. FreePorts.Take(4).Select(port => $"127.0.0.1:{port}")];
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls($"http://{at[3]}");
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["ActorCluster:Members:n1:Client"] = at[0],
            ["ActorCluster:Members:n1:Http"] = at[1],
            ["ActorCluster:Members:n1:Remoting"] = at[2],
            ["ActorCluster:DataDirectory"] = _folder,
            ["ActorCluster:Auth:BcryptCost"] = "4",
            ["ActorCluster:Auth:TrustedOrigins:0"] = "https://Shop.example/",
        });
        builder.Services.AddRoutingCore().AddActorCluster(options => options.ServesClients = false);
        _application = builder.Build();
        _application.MapGroup("/api/v1").MapActorCluster("/cluster/").AllowAnonymous();
        await _application.StartAsync();
        Node = _application.Services.GetRequiredService<ClusterNode>();
        Listener = await ClientListener.StartAsync(Node);
        await Node.WhenServing.WaitAsync(ServedNode.Patience);
        await Node.EnableAuthAsync();
        var order = $$$"""{"name":"order","steps":[{"name":"a","action":{"method":"GET","url":"{{{Http}}}/livez"}}]}""";
        (await Node.Sagas.StartAsync("id", System.Text.Encoding.UTF8.GetBytes(order), "{}")).EnsureSuccess();
    }

    public async Task DisposeAsync()
    {
        _http.Dispose();
        await Listener.DisposeAsync();
        await _application.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Tells the application that it stops; its server goes on.</summary>
    public void BeginToStop() => _application.Lifetime.StopApplication();

    /// <summary>Sends an HTTP request, and waits for the headers of its answer.</summary>
    public Task<HttpResponseMessage> SendAsync(string method, string url, string body, params (string Name, string? Value)[] headers) =>
        SendAsync(new HttpRequestMessage(new HttpMethod(method), url) { Content = new StringContent(body) }, headers);

    /// <summary>Makes a gRPC call, and gives its first message, or else its status and text.</summary>
    public async Task<string> CallAsync(string path, IMessage request, string? token, string contentType = "application/grpc")
    {
        byte[] frame = [.. new byte[5], .. request.ToByteArray()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), frame.Length - 5);
        using var response = await SendAsync(
            new HttpRequestMessage(HttpMethod.Post, Client + path)
            {
                Version = HttpVersion.Version20,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
                Content = new ByteArrayContent(frame) { Headers = { { "content-type", contentType } } },
            },
            [("token", token)]);
        var first = await BeginningAsync(response);
        var status = response.Headers.Concat(response.TrailingHeaders).Where(header => header.Key is "grpc-status" or "grpc-message");
        return first + string.Join(' ', status.OrderByDescending(header => header.Key).Select(header => header.Value.Single()));
    }

    /// <summary>The first bytes of a body that may never end.</summary>
    public static async Task<string> BeginningAsync(HttpResponseMessage response)
    {
        var bytes = new byte[4096];
        var count = await (await response.Content.ReadAsStreamAsync()).ReadAsync(bytes).AsTask().WaitAsync(ServedNode.Patience);
        return System.Text.Encoding.UTF8.GetString(bytes, 0, count);
    }

    private Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, (string Name, string? Value)[] headers)
    {
        foreach (var (name, value) in headers.Where(header => header.Value is not null))
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        return _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead).WaitAsync(ServedNode.Patience);
    }
}
