using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Access;
using ActorCluster.MultiNode.Tests.Spaces;
using Confluent.Kafka;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Kafka;

[Long]
public sealed class KafkaCertificateTests : IAsyncLifetime
{
    private readonly TestAuthority _authority = new();
    private SpaceCluster _cluster = null!;

    public async Task InitializeAsync()
    {
        Array.ForEach(["n1", "n2", "n3", "n4"], name => _authority.Issue(name));
        _cluster = new() { Settings = $"actorcluster.tls.clients {{ {_authority.Hocon}, client-certificates = optional }}" };
        await _cluster.InitializeAsync();
        await _cluster.ServeKafkaAsync();
    }

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _authority.Dispose();
    }

    [Fact]
    public async Task A_certificate_logs_in_to_its_users_space_unless_the_client_uses_SASL()
    {
        var first = _cluster.Nodes[0];
        await using var own = first.Node.CreateClient();
        await own.Spaces.CreateAsync("acme");
        await first.Node.EnableAuthAsync();
        await first.Node.AddUserAsync("ann", TestUsers.Permission("readwrite +topics/mine"));
        await first.Node.AddUserAsync("bob", TestUsers.Permission("readwrite +spaces/acme/+topics/mine"));
        await own.Auth.AddRoleAsync("+default-space/acme");
        await own.Auth.GrantRoleAsync("bob", "+default-space/acme");

        await ProduceAsync(ConfigOf(first, "ann"), "mine");
        var denied = await Assert.ThrowsAnyAsync<KafkaException>(() => ProduceAsync(ConfigOf(first, "ann"), "other"));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, denied.Error.Code);
        await Assert.ThrowsAnyAsync<KafkaException>(() => ProduceAsync(new(ConfigOf(first, "nobody")) { MessageTimeoutMs = 1000 }, "mine"));
        foreach (var node in _cluster.Nodes)
        {
            await ProduceAsync(ConfigOf(node, "bob"), "mine");
        }

        var withPassword = ConfigOf(first, "bob");
        withPassword.SecurityProtocol = SecurityProtocol.SaslSsl;
        withPassword.SaslMechanism = SaslMechanism.Plain;
        withPassword.SaslUsername = "ann";
        withPassword.SaslPassword = TestUsers.Password;
        await ProduceAsync(withPassword, "mine");

        Assert.Equal(2, (await own.Topics.GetAsync("mine"))?.Events);
        Assert.Equal(4, (await own.InSpace("acme").Topics.GetAsync("mine"))?.Events);
    }

    private static async Task ProduceAsync(ProducerConfig config, string topic)
    {
        using var producer = new ProducerBuilder<Null, int>(config).SetLogHandler((_, _) => { }).Build();
        await producer.ProduceAsync(topic, new()).WaitAsync(ServedNode.Patience);
    }

    private ProducerConfig ConfigOf(ServedNode node, string user)
    {
        var (certificate, key, _) = _authority.Issue(user);
        return new()
        {
            BootstrapServers = $"{node.Node.Settings.Self.Kafka}",
            SecurityProtocol = SecurityProtocol.Ssl,
            SslCaLocation = _authority.CaFile,
            SslCertificateLocation = certificate,
            SslKeyLocation = key,
        };
    }
}
