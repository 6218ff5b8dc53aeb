using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Server.Nodes;

namespace ActorCluster.Benchmarks.Events;

/// <summary>Processes of ActorCluster, asked at their leader.</summary>
internal sealed class OwnBroker : IBroker
{
    private const int Keys = 1000;

    /// <summary>The consumer of NATS may have ten times as many unacknowledged.</summary>
    private const int HeldEvents = 1000;

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-events-").FullName;
    private readonly ClusterLayout _layout;
    private readonly HttpClient _http;
    private readonly bool _usesLibrary;
    private ActorClusterClient? _client;
    private ClusterProcesses? _cluster;
    private string _topics = "";

    /// <param name="version">Of plain requests, one for each publish; null: use <see cref="ActorClusterClient"/>.</param>
    /// <param name="nodes">How many processes.</param>
    public OwnBroker(Version? version, int nodes = 3)
    {
        _usesLibrary = version is null;
        var kafka = FreePorts.Take(nodes);
        KafkaAddress = $"127.0.0.1:{kafka[0]}";
        _layout = ClusterLayout.OnFreePorts(nodes, Path.Combine(_folder, "data"), null).WithKafka(kafka);
        _http = new HttpClient(new SocketsHttpHandler { UseProxy = false })
        {
            DefaultRequestVersion = version ?? HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
    }

    public string KafkaAddress { get; }

    public ActorClusterClient Client => _client!;

    public string Endpoints => string.Join(',', _cluster!.Nodes.Select(node => node.Client));

    public IReadOnlyList<int> ProcessIds => [.. _cluster!.Nodes.Select(node => node.Pid)];

    public double ProcessorSeconds => OfProcesses(process => process.TotalProcessorTime.TotalSeconds).Sum();

    public string Megabytes => string.Join(" / ", OfProcesses(process => process.WorkingSet64 / 1_000_000));

    /// <summary>Starts all nodes; those that run are killed first.</summary>
    public async Task StartAsync()
    {
        if (_cluster is not null)
        {
            foreach (var node in _cluster.Nodes)
            {
                using var process = Process.GetProcessById(node.Pid);
                process.Kill();
            }

            await _cluster.WhenAllEnded;
            await _cluster.DisposeAsync();
        }

        _cluster = ClusterProcesses.Start(_layout, restart: false, fresh: false, (_, _) => { });
        await Readiness.WhenAllServeAsync(_cluster);
        var proof = (await _http.GetFromJsonAsync<JsonElement>(TopicsAt(_cluster.Nodes[0]))).GetProperty("proof");
        var leader = _cluster.Nodes.Single(node => proof.GetProperty("leader").ValueEquals(node.Name));
        _client?.Dispose();
        (_topics, _client) = (TopicsAt(leader), new ActorClusterClient(leader.Client));
    }

    public async Task CreateAsync(string topic) => (await _http.PutAsync($"{_topics}/{topic}", null)).EnsureSuccessStatusCode();

    public async Task DeleteAsync(string topic) => (await _http.DeleteAsync($"{_topics}/{topic}")).EnsureSuccessStatusCode();

    public Task PublishAsync(string topic, byte[] data, int count)
    {
        if (_usesLibrary)
        {
            return _client!.Topics.PublishAsync(
                topic, [.. Enumerable.Range(0, count).Select(_ => new NewEvent("", $"{Random.Shared.Next(Keys)}", data))]);
        }

        var json = Encoding.UTF8.GetString(data);
        var events = string.Join(
            ',', Enumerable.Range(0, count).Select(_ => $$"""{"key":"{{Random.Shared.Next(Keys)}}","data":{{json}}}"""));
        return PostAsync($"{topic}/events", $$"""{"events":[{{events}}]}""", CancellationToken.None);
    }

    public async Task ConsumeAsync(string topic, Action<int> got, CancellationToken cancellation)
    {
        if (_usesLibrary)
        {
            await foreach (var each in _client!.Topics.ReceiveAsync(topic, "g", HeldEvents, cancellationToken: cancellation))
            {
                got(1);
                each.Acknowledge();
            }
        }

        var member = $"\"member\":\"{Guid.NewGuid():N}\"";
        while (true)
        {
            using var answer = JsonDocument.Parse(
                await PostAsync($"{topic}/groups/g/receive", $"{{{member},\"waitMs\":20000}}", cancellation));
            got(answer.RootElement.GetProperty("events").GetArrayLength());
            var all = $"{{{member},\"generation\":{answer.RootElement.GetProperty("generation")},\"upTo\":{long.MaxValue}}}";
            await PostAsync($"{topic}/groups/g/complete", all, cancellation);
        }
    }

    public async Task StreamAsync(string topic, Action<int> got, CancellationToken cancellation)
    {
        await foreach (var _ in _client!.Topics.SubscribeAsync(topic, cancellationToken: cancellation))
        {
            got(1);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        _client?.Dispose();
        await (_cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
        Directory.Delete(_folder, recursive: true);
    }

    private string TopicsAt(RunningNode node) =>
        $"http://{(_http.DefaultRequestVersion == HttpVersion.Version11 ? node.Http : node.Client)}/v1/topics";

    private IEnumerable<T> OfProcesses<T>(Func<Process, T> read) => _cluster!.Nodes.Select(node =>
    {
        using var process = Process.GetProcessById(node.Pid);
        return read(process);
    });

    private async Task<byte[]> PostAsync(string path, string body, CancellationToken cancellation)
    {
        using var response = await _http.PostAsync($"{_topics}/{path}", new ByteArrayContent(Encoding.UTF8.GetBytes(body)), cancellation);
        return await response.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync(cancellation);
    }
}
