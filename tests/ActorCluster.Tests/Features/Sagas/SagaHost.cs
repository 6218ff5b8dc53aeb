using ActorCluster.Client;
using ActorCluster.Hocon;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Sagas;

[CollectionDefinition(nameof(SagaHost))]
public sealed class SagaHostCollection : ICollectionFixture<SagaHost>;

/// <summary>An application with a cluster of one, a service for its sagas to call, and a client.</summary>
public sealed class SagaHost : IAsyncLifetime
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-sagas-").FullName;
    private IHost _host = null!;

    public ActorClusterClient Client { get; private set; } = null!;

    public ClusterNode Node => _host.Services.GetRequiredService<ClusterNode>();

    public string SecretFile => Path.Combine(_folder, "secret");

    internal TrialService Service { get; } = new();

    public async Task InitializeAsync()
    {
        var at = LocalCluster.FreePorts(3).Select(port => $"127.0.0.1:{port}").ToArray();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorCluster(options => options.AddSaga(TypedSagaTests.Definition).Hocon = $$"""
            actorcluster {
              data-directory = {{HoconWriter.Quote(_folder)}}
              members.app { client = "{{at[0]}}", http = "{{at[1]}}", remoting = "{{at[2]}}" }
              breakers.default { max-failures = 1, reset-after = 30m }
              sagas.secrets {
                bank { file = {{HoconWriter.Quote(SecretFile)}}, urls = ["{{Service.Url}}/bank"] }
                mail { env = SAGA_TESTS_MAIL, urls = ["{{Service.Url}}"] }
              }
            }
            """);
        _host = builder.Build();
        await _host.StartAsync();
        await Node.WhenServing;
        Client = new ActorClusterClient(at[0]);
    }

    public async Task DisposeAsync()
    {
        Client.Dispose();
        await _host.StopAsync();
        _host.Dispose();
        Service.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>A definition whose steps are written with single quotes, and with <c>@</c> for the service.</summary>
    public string Define(string steps, string more = "", string name = "test") =>
        $"{{'name':'{name}',{more}'steps':[{steps}]}}".Replace('\'', '"').Replace("@", Service.Url);

    /// <summary>Starts a saga, and forgets the calls so far.</summary>
    public Task<string> StartAsync(string steps, object? input = null)
    {
        Service.Calls.Clear();
        Service.Headers.Clear();
        return Client.Sagas.StartAsync(Define(steps), input);
    }

    public async Task<Saga> RunAsync(string steps, object? input = null) => await EndAsync(await StartAsync(steps, input));

    public Task<Saga> EndAsync(string id) => Client.Sagas.WaitForEndAsync(id).WaitAsync(Patience);

    public Task<Saga> WaitsAsync(string id, string what) => UntilAsync(id, saga => saga.Next.Any(next => next.Waiting == what));

    public Task<Saga> UntilAsync(string id, Func<Saga, bool> holds) => Eventually.GetAsync(
        $"saga {id} is as expected", async () => await Client.Sagas.GetAsync(id) is { } saga && holds(saga) ? saga : null, everyMs: 10);

    public static async Task RefusedAsync(string why, Task request) =>
        Assert.Contains(why, (await Assert.ThrowsAnyAsync<ActorClusterException>(() => request)).Message, StringComparison.Ordinal);
}
