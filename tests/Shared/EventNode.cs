using System.Net.Http.Headers;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Hosting;
using Xunit;

namespace ActorCluster.Tests.Events;

/// <summary>A cluster of one node in this process, with its listeners.</summary>
public sealed class EventNode : IAsyncLifetime
{
    private const string Settings = """
        read-models.kept { topic = "kept", table = "kept", key = "id", columns.id { path = "$.id", type = "TEXT" } }
        """;

    private LocalCluster _cluster = null!;
    private ClientListener _listener = null!;

    public string MoreSettings { get; init; } = "";

    /// <summary>Has the data of the node n1, and is deleted with the node; null for a new cluster.</summary>
    public string? Folder { get; init; }

    public ClusterNode Node => _cluster.Nodes[0];

    public ActorClusterClient Client { get; private set; } = null!;

    public HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

    public async Task InitializeAsync()
    {
        var folder = Folder ?? Directory.CreateTempSubdirectory("actorcluster-").FullName;
        _cluster = await LocalCluster.OpenAsync(folder, [new("n1")], $"{Settings}\n{MoreSettings}");
        _listener = await ClientListener.StartAsync(Node);
        Http.BaseAddress = new Uri($"http://{Node.Settings.Self.Http}/v1/topics/");
        Client = new ActorClusterClient(Node.Settings.Self.Client.ToString());
    }

    public async Task DisposeAsync()
    {
        Http.Dispose();
        Client.Dispose();
        await _listener.StopAsync();
        await _cluster.DisposeAsync();
    }

    /// <summary>Sends "METHOD PATH" with headers "NAME: VALUE", and requires a status.</summary>
    public async Task<JsonElement> CallAsync(int status, string request, string? body = null, params string[] headers)
    {
        using var message = new HttpRequestMessage(new HttpMethod(request.Split(' ')[0]), request.Split(' ')[1]);
        message.Content = body is null ? null : new StringContent(body);
        foreach (var header in headers.Append("Accept: application/json").Select(header => header.Split(": ")))
        {
            if (header[0] == "Content-Type")
            {
                message.Content!.Headers.ContentType = MediaTypeHeaderValue.Parse(header[1]);
            }
            else
            {
                message.Headers.Add(header[0], header[1]);
            }
        }

        using var response = await Http.SendAsync(message);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True((int)response.StatusCode == status, $"{request}: {(int)response.StatusCode} {text}");
        return JsonElement.Parse(text);
    }
}
