using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorCluster.Client;
using ActorCluster.Hocon;
using ActorCluster.Hosting;
using ActorCluster.ReadModels;
using ActorCluster.Sagas;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Client.Contract;

/// <summary>A hosted node with TLS and authentication. Its own host has no credentials; a second application logs in as root.</summary>
public sealed class ContractCluster : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-contract-").FullName;
    private IHost _embedded = null!;
    private ServiceProvider _remote = null!;

    /// <summary>A connection string without a user.</summary>
    public string Anonymous => $"Endpoints={Node.Settings.Self.Client};CaFile={_folder}/node.pem";

    public ClusterNode Node => _embedded.Services.GetRequiredService<ClusterNode>();

    public IServiceProvider ServicesOf(Transport transport) => transport == Transport.InProcess ? _embedded.Services : _remote;

    public IActorCluster Over(Transport transport) => ServicesOf(transport).GetRequiredService<IActorCluster>();

    public async Task InitializeAsync()
    {
        WriteCertificate();
        var ports = LocalCluster.FreePorts(3);
        var order = SagaDefinition.Named<Order>("order")
            .Step<OrderSteps>("reserve", steps => steps.ReserveAsync, steps => steps.ReleaseAsync)
            .WaitForSignal("paid");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddActorCluster(options => options.AddSaga(order).AddProjection<Sales>().Hocon = $$"""
            actorcluster {
              data-directory = {{HoconWriter.Quote(Directory.CreateDirectory(Path.Combine(_folder, "data")).FullName)}}
              members.n1 { client = "127.0.0.1:{{ports[0]}}", http = "127.0.0.1:{{ports[1]}}", remoting = "127.0.0.1:{{ports[2]}}" }
              tls.clients.cert-file = {{HoconWriter.Quote($"{_folder}/node.pem")}}
              tls.clients.key-file = {{HoconWriter.Quote($"{_folder}/node.key")}}
              auth.bcrypt-cost = 4
            }
            """);
        _embedded = builder.Build();
        await _embedded.StartAsync();
        await Node.WhenServing;
        var auth = Over(Transport.InProcess).Auth;
        await auth.AddUserAsync("root", "pw");
        await auth.GrantRoleAsync("root", "root");
        await auth.EnableAsync();
        _remote = new ServiceCollection().AddLogging().AddActorClusterClient($"{Anonymous};User=root;Password=pw").BuildServiceProvider();
    }

    public async Task DisposeAsync()
    {
        await _remote.DisposeAsync();
        await Node.DiscardAsync();
        await ((IAsyncDisposable)_embedded).DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private void WriteCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        var request = new CertificateRequest("CN=n1", key, HashAlgorithmName.SHA256) { CertificateExtensions = { names.Build() } };
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(30));
        File.WriteAllText($"{_folder}/node.pem", certificate.ExportCertificatePem());
        File.WriteAllText($"{_folder}/node.key", key.ExportPkcs8PrivateKeyPem());
    }

    private sealed class OrderSteps(IKeysClient keys)
    {
        public async Task<Order> ReserveAsync(Order order, SagaStepContext step, CancellationToken stop)
        {
            await keys.PutAsync(order.Item, step.SagaId, stop);
            return order;
        }

        public Task ReleaseAsync(Order order, SagaStepContext step, CancellationToken stop) => keys.DeleteAsync(order.Item, stop);
    }
}

internal sealed record Order(string Item, int Total);

[Projection("sales", topic: "sales", EventType = "sold")]
internal sealed class Sales : Projection<Order>
{
    protected override void Create(ProjectionTables tables) => tables.Execute("CREATE TABLE sales (item TEXT PRIMARY KEY, total INTEGER)");

    protected override void Apply(ProjectedEvent<Order> next, ProjectionTables tables) => tables.Execute(
        "INSERT INTO sales VALUES ($0, $1) ON CONFLICT DO UPDATE SET total = total + excluded.total", next.Data.Item, next.Data.Total);
}
