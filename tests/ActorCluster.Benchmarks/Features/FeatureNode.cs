using System.Net.Http.Json;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Kafka;
using ActorCluster.Server.Nodes;
using ActorCluster.TemplateShop;
using ActorCluster.Workflows;
using Confluent.Kafka;
using dotnet_etcd;
using Grpc.Core;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Benchmarks.Features;

/// <summary>A host with its own service, which reaches the node in its own process or over the network.</summary>
/// <param name="Name">Heads its column, and ends the names of its service and its workflows.</param>
/// <param name="Services">The host's.</param>
internal sealed record Application(string Name, IServiceProvider Services)
{
    public IActorCluster Cluster => Services.GetRequiredService<IActorCluster>();
}

/// <summary>One node with default settings, and a client for each interface.</summary>
internal sealed class FeatureNode : IAsyncDisposable
{
    public const string Tenant = "tenant";
    public const string KafkaTopic = "backlog-kafka";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-features-");
    private readonly string[] _addresses = [.. FreePorts.Take(3).Select(port => $"127.0.0.1:{port}")];
    private readonly Stack<IHost> _hosts = [];
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    public string Endpoint => _addresses[0];

    public string KafkaAddress => _addresses[2];

    public Application Embedded { get; private set; } = null!;

    public Application Remote { get; private set; } = null!;

    public EtcdClient Etcd => field ??=
        new($"http://{Endpoint}", configureChannelOptions: grpc => grpc.Credentials = ChannelCredentials.Insecure);

    public IProducer<string, string> Producer => field ??= new ProducerBuilder<string, string>(
        new ProducerConfig { BootstrapServers = KafkaAddress, EnableIdempotence = true, LingerMs = 0 }).Build();

    private IConsumer<string, string> Consumer => field ??= new ConsumerBuilder<string, string>(new ConsumerConfig
    {
        BootstrapServers = KafkaAddress,
        GroupId = "handlers",
        AutoOffsetReset = AutoOffsetReset.Earliest,
        EnableAutoCommit = false,
    }).Build();

    public async Task StartAsync()
    {
        var embedded = ApplicationHost.CreateBuilder(endpoints: null, _folder);
        embedded.Configuration["ActorCluster:Members:n1:Client"] = Endpoint;
        embedded.Configuration["ActorCluster:Members:n1:Http"] = _addresses[1];
        embedded.Configuration["ActorCluster:Members:n1:Kafka"] = KafkaAddress;
        embedded.Services.AddKafkaListener();
        Embedded = await StartAsync(embedded, "embedded", other: "remote");
        Remote = await StartAsync(ApplicationHost.CreateBuilder(Endpoint, _folder), "remote", other: "embedded");
        await Embedded.Cluster.Spaces.CreateAsync(Tenant);
        await SendAsync("PUT", $"/v1/topics/{KafkaTopic}");
        Consumer.Subscribe(KafkaTopic);
    }

    /// <summary>Blocks until Kafka's group has read so many records, and has committed them.</summary>
    public void Consume(int records)
    {
        for (var i = 0; i < records; i++)
        {
            Consumer.Consume();
        }

        Consumer.Commit();
    }

    /// <summary>Sends JSON over HTTP/1.1, and reads the whole response.</summary>
    public async Task<JsonElement> SendAsync(string method, string path, object? body = null, (string Name, string Value)? header = null)
    {
        using var request = new HttpRequestMessage(new(method), $"http://{_addresses[1]}{path}");
        request.Content = body is string text ? new StringContent(text) : body is null ? null : JsonContent.Create(body);
        if (header is var (name, value))
        {
            request.Headers.Add(name, value);
        }

        using var response = await _http.SendAsync(request);
        return response.IsSuccessStatusCode
            ? await response.Content.ReadFromJsonAsync<JsonElement>()
            : throw new InvalidOperationException($"{method} {path}: {await response.Content.ReadAsStringAsync()}");
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        Etcd.Dispose();
        Producer.Dispose();
        Consumer.Dispose();
        foreach (var host in _hosts)
        {
            await host.StopAsync();
            host.Dispose();
        }

        _folder.Delete(recursive: true);
    }

    private async Task<Application> StartAsync(HostApplicationBuilder builder, string name, string other)
    {
        builder.Logging.AddFilter("ActorCluster.Service", LogLevel.Error); // It does not run all classes of this assembly.
        builder.Services.AddActorClusterService(name, names => names.Share(with: other, "notes", "texts", "due"));
        builder.Services.AddSingleton<Backlog>().AddConsumer<Backlog.Handler>($"backlog-{name}", "handlers", on => on.Concurrency = 16);
        builder.Services.AddWorkflows(tasks => tasks
            .AddActivityFunc<string, string>($"echo-{name}", (_, text) => text)
            .AddOrchestratorFunc<string, string>($"flow-{name}", (flow, text) => flow.CallActivityAsync<string>($"echo-{name}", text)));
        _hosts.Push(builder.Build());
        await _hosts.Peek().StartAsync();
        return new(name, _hosts.Peek().Services);
    }
}
