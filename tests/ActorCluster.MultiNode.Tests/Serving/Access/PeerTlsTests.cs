using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorCluster.Client.Tls;
using ActorCluster.Remoting;
using ActorCluster.Settings;
using ActorCluster.Tls;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Access;

public sealed class PeerTlsTests : IDisposable
{
    private readonly TestAuthority _authority = new();

    [Fact]
    public async Task Only_certificates_of_members_are_accepted()
    {
        using var other = new TestAuthority();

        Assert.True(await IsAcceptedAsync(_authority.Issue("n2")));
        Assert.False(await IsAcceptedAsync(_authority.Trust));
        Assert.False(await IsAcceptedAsync(_authority.Issue("app")));
        Assert.False(await IsAcceptedAsync(_authority.Issue("n2", TestAuthority.ClientAuth)));
        Assert.False(await IsAcceptedAsync(_authority.Issue("n2", days: -1)));
        Assert.False(await IsAcceptedAsync(other.Issue("n2") with { Authorities = _authority.CaFile }));
    }

    [Fact]
    public async Task A_node_whose_certificate_is_refused_logs_that_as_the_likely_cause()
    {
        using var other = new TestAuthority();
        using var refusing = Start("n1");
        using var refused = Start(other.Issue("n2") with { Authorities = _authority.CaFile });
        var warnings = new ConcurrentQueue<string>();
        var reader = refused.ActorOf(actor => actor.Receive<Warning>((warning, _) => warnings.Enqueue($"{warning}")));
        refused.EventStream.Subscribe(reader, typeof(Warning));
        var target = refused.ActorSelection($"{((ExtendedActorSystem)refusing).Provider.DefaultAddress}/user/any");

        await Eventually.HoldsAsync("the log names the certificate", () =>
        {
            target.Tell("hello");
            return Task.FromResult(warnings.Any(text => text.Contains("may refuse this node's certificate")));
        });
    }

    [Fact]
    public async Task An_intermediate_authority_can_be_trusted_without_the_others_of_its_root()
    {
        using var sibling = new TestAuthority(sibling: _authority);
        using var namesake = new TestAuthority(namesake: _authority);
        var own = _authority.Issue("n1") with { Authorities = _authority.IntermediateFile };

        Assert.True(await IsAcceptedByOwnAsync(_authority.Issue("n2")));
        Assert.False(await IsAcceptedByOwnAsync(_authority.Issue("n2", days: -1)));
        Assert.False(await IsAcceptedByOwnAsync(_authority.Issue("n2", TestAuthority.ServerAuth)));
        Assert.False(await IsAcceptedByOwnAsync(sibling.Issue("n2")));
        var forged = namesake.Issue("n2");
        Assert.False(await IsAcceptedByOwnAsync(forged));
        File.WriteAllText(forged.Certificate!, X509CertificateLoader.LoadCertificateFromFile(forged.Certificate!).ExportCertificatePem());
        Assert.False(await IsAcceptedByOwnAsync(forged));

        Assert.False(await IsAcceptedAsync(_authority.Issue("n2"), _authority.Issue("n1", address: "10.0.0.1"), own.Authorities));
        own = _authority.Issue("n1") with { Authorities = _authority.IntermediateFile };
        var check = new CertificateCheck("peers", new(own), TimeSpan.Zero, (new PeerTls(own, []), "127.0.0.1"));
        Assert.Empty(check.Run(DateTimeOffset.UtcNow).Warnings);

        Task<bool> IsAcceptedByOwnAsync(PemFiles files) => IsAcceptedAsync(files, own, own.Authorities);
    }

    [Fact]
    public async Task An_intermediate_authority_that_has_expired_vouches_for_nobody()
    {
        using var expired = new TestAuthority(days: -1);
        var own = _authority.Issue("n1") with { Authorities = expired.IntermediateFile };
        Assert.False(await IsAcceptedAsync(expired.Issue("n2"), own, _authority.CaFile));
    }

    [Fact]
    public async Task Messages_of_all_sizes_arrive_while_another_connection_stays_silent()
    {
        using var first = Start("n1");
        using var second = Start("n2");
        second.ActorOf(echo => echo.Receive<byte[]>((bytes, context) => context.Sender.Tell(bytes)), "echo");
        var address = ((ExtendedActorSystem)second).Provider.DefaultAddress;
        using var silent = new TcpClient("127.0.0.1", address.Port!.Value);

        foreach (var size in new[] { 1, 16_384, 65_536, 3_000_000 })
        {
            var sent = RandomNumberGenerator.GetBytes(size);
            var received = await first.ActorSelection($"{address}/user/echo").Ask<byte[]>(sent, ServedNode.Patience);
            Assert.True(sent.AsSpan().SequenceEqual(received));
        }
    }

    [Fact]
    public async Task A_node_encrypts_at_its_remoting_address_if_its_settings_say_so()
    {
        _authority.Issue("n1");
        await using var node = await ServedNode.AloneAsync($"actorcluster.tls.peers {{ {_authority.Hocon} }}");
        using var client = new TcpClient("127.0.0.1", node.Node.Settings.Self.Remoting.Port);

        await using var tls = await EncryptionOf(_authority.Issue("n2")).ConnectAsync(client.Client, "127.0.0.1", default);

        Assert.StartsWith("CN=n1", tls?.RemoteCertificate?.Subject);
    }

    [Fact]
    public async Task A_silent_peer_is_not_blamed_on_the_settings()
    {
        using var system = ActorSystem.Create("spec");
        var warned = new TaskCompletionSource<Warning>(TaskCreationOptions.RunContinuationsAsynchronously);
        var reader = system.ActorOf(actor => actor.Receive<Warning>((warning, _) => warned.TrySetResult(warning)));
        system.EventStream.Subscribe(reader, typeof(Warning));
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        using var client = new TcpClient("127.0.0.1", ((IPEndPoint)silent.LocalEndpoint).Port);
        var encryption = new PeerEncryption(new PeerTls(_authority.Issue("n1"), []), TimeSpan.FromMilliseconds(1), system.Log);

        await encryption.ConnectAsync(client.Client, "127.0.0.1", default);

        Assert.Contains("has not answered", $"{await warned.Task.WaitAsync(ServedNode.Patience)}");
    }

    public void Dispose() => _authority.Dispose();

    private static PeerEncryption EncryptionOf(PemFiles files) =>
        new(new PeerTls(files, ["n1", "n2"]), ServedNode.Patience, NoLogger.Instance);

    private async Task<bool> IsAcceptedAsync(PemFiles files, PemFiles? server = null, string? trusted = null)
    {
        files = files with { Authorities = trusted ?? files.Authorities };
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port);
        server ??= _authority.Issue("n1");
        var accepting = EncryptionOf(server).AcceptAsync(await listener.AcceptSocketAsync(), "127.0.0.1", default);
        await using var connected = await EncryptionOf(files).ConnectAsync(client.Client, "127.0.0.1", default);
        await using var accepted = await accepting;
        return accepted is not null && connected is not null;
    }

    private ActorSystem Start(string name) => Start(_authority.Issue(name));

    private static ActorSystem Start(PemFiles files)
    {
        var config = ConfigurationFactory.ParseString("""
            akka.actor.provider = remote
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            """).WithFallback(NodeSettingsReader.Reference());
        var tls = new PeerTls(files, []);
        return ActorSystem.Create("spec", ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config), tls));
    }
}
