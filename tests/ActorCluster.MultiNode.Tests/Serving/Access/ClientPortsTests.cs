using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using ActorCluster.Client;
using ActorCluster.Client.Tls;
using ActorCluster.Client.Wire;
using Akka.Actor.Dsl;
using Akka.Event;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Access;

public sealed class ClientPortsTests : IDisposable
{
    private readonly TestAuthority _authority = new();
    private readonly TestAuthority _other = new();

    [Fact]
    public async Task A_client_that_closes_with_an_open_watch_gets_no_reset()
    {
        // HTTP/2 frames: empty settings, the headers of a gRPC call, and a request to watch the key "a".
        byte[] headers =
            [0x83, 0x87, 1, 9, .. "localhost"u8, 4, 25, .. "/etcdserverpb.Watch/Watch"u8, 15, 16, 16, .. "application/grpc"u8];
        byte[] request =
        [
            .. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, 0, 0, 0, 4, 0, 0, 0, 0, 0,
            0, 0, (byte)headers.Length, 1, 4, 0, 0, 0, 1, .. headers,
            0, 0, 10, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 5, 10, 3, 10, 1, .. "a"u8,
        ];
        await using var node = await StartAsync("none");
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        for (var round = 0; round < 20; round++)
        {
            using var client = new TcpClient { NoDelay = true };
            await client.ConnectAsync(IPEndPoint.Parse(node.Client));
            await using var tls = new SslStream(client.GetStream(), false, (_, certificate, _, _) => certificate is not null);
            await tls.AuthenticateAsClientAsync(new() { TargetHost = "n", ApplicationProtocols = [SslApplicationProtocol.Http2] }, default);
            await tls.WriteAsync(request);
            var frame = new byte[9];
            do
            {
                await tls.ReadExactlyAsync(frame, timeout.Token);
                await tls.ReadExactlyAsync(new byte[(frame[1] << 8) + frame[2]], timeout.Token);
            }
            while (frame[3] != 0);

            await tls.ShutdownAsync();
            client.Client.Shutdown(SocketShutdown.Send);

            Assert.Null(await Record.ExceptionAsync(() => tls.CopyToAsync(Stream.Null, timeout.Token)));
        }
    }

    [Theory]
    [InlineData("http")]
    [InlineData("https")]
    public async Task The_client_address_answers_grpc_and_both_versions_of_http(string scheme)
    {
        var trust = scheme == "https" ? _authority.Trust : new PemFiles(null, null, null);
        await using var node = await (scheme == "https" ? StartAsync("none") : ServedNode.AloneAsync());
        using var http = new HttpClient(new Credentials(Credentials.TlsOf(trust)).Apply(new SocketsHttpHandler { UseProxy = false }));
        (string, Version)[] ways =
            [(node.Client, HttpVersion.Version11), (node.Client, HttpVersion.Version20), (node.Http, HttpVersion.Version11)];
        foreach (var (address, version) in ways)
        {
            using var response = await http.SendAsync(new HttpRequestMessage(HttpMethod.Put, $"{scheme}://{address}/v1/registers/r")
            {
                Version = version,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
                Content = new StringContent("""{"value":"v"}"""),
            });
            Assert.Equal((HttpStatusCode.OK, version), (response.StatusCode, response.Version));
        }

        Assert.Null(await FailureAsync(node, trust));
    }

    [Theory]
    [InlineData(false, "has shown no certificate")]
    [InlineData(true, "expired")]
    [InlineData(true, "needs clientAuth", TestAuthority.ServerAuth)]
    public async Task A_node_logs_why_it_refuses_a_client(bool hasCertificate, string cause, string? onlyFor = null)
    {
        await using var node = await StartAsync("required");
        var warnings = new ConcurrentQueue<string>();
        var reader = node.Node.System.ActorOf(actor => actor.Receive<Warning>((warning, _) => warnings.Enqueue($"{warning}")));
        node.Node.System.EventStream.Subscribe(reader, typeof(Warning));
        var files = hasCertificate ? _authority.Issue("app", onlyFor, days: onlyFor is null ? -1 : 1) : _authority.Trust;

        await Eventually.HoldsAsync("the log names the cause", async () =>
            await FailureAsync(node, files) is not null && warnings.Any(text => Regex.IsMatch(text, $"TLS with a client.*{cause}")));
    }

    [FactNeeding("ip")] // Its package has ss too.
    public async Task A_silent_connection_is_probed_so_that_a_vanished_client_is_noticed()
    {
        await using var node = await ServedNode.AloneAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        foreach (var address in new[] { node.Client, node.Http })
        {
            await http.GetStringAsync($"http://{address}/livez");
            await Eventually.HoldsAsync("a probe is due within a minute", async () => Regex.IsMatch(
                (await Tool.RunAsync(ForeignProgram.Command("ss", "--tcp", "--numeric", "--options", "src", address))).Output,
                @"keepalive,(\d+sec|1min,)"));
        }
    }

    [Fact]
    public async Task Only_valid_client_certificates_of_the_authority_get_in()
    {
        await using var node = await StartAsync("required");

        Assert.Null(await FailureAsync(node, _authority.Issue("app", TestAuthority.ClientAuth)));
        PemFiles[] refused =
        [
            new(null, null, null),
            _authority.Trust,
            _authority.Issue("expired", days: -1),
            _authority.Issue("server", TestAuthority.ServerAuth),
            _other.Issue("app") with { Authorities = _authority.CaFile },
        ];
        foreach (var files in refused)
        {
            Assert.NotNull(await FailureAsync(node, files));
        }

        Assert.Equal(2, node.Node.Replica.Status().Revision);
    }

    [Fact]
    public async Task A_client_says_why_it_does_not_trust_a_node()
    {
        await using var node = await StartAsync("optional", days: -1);

        Assert.Contains("expired", await FailureAsync(node, _authority.Trust));
        _authority.Issue("n1");
        Assert.Null(await FailureAsync(node, _authority.Trust));
        Assert.Contains($"is not trusted by {_other.CaFile}", await FailureAsync(node, _other.Trust));
        Assert.Contains("give its file (--cacert", await FailureAsync(node, _authority.Issue("app") with { Authorities = null }));
        Assert.Contains("give its file (--cacert", await FailureAsync(node, new(null, null, null), "https://"));
        _authority.Issue("n1", address: "127.0.0.2");
        Assert.Contains("is not issued for 127.0.0.1", await FailureAsync(node, _authority.Trust));
    }

    [Fact]
    public async Task Certificate_key_and_authority_are_replaced_one_by_one_while_the_node_serves()
    {
        await using var node = await StartAsync("required");
        var (own, next) = (node.Node.Settings.Tls.Clients!.Files, _other.Issue("n1"));
        var oldClient = _authority.Issue("app");

        File.Copy(next.Certificate!, own.Certificate!, overwrite: true);
        Assert.Null(await FailureAsync(node, oldClient));

        File.Copy(next.Key!, own.Key!, overwrite: true);
        File.AppendAllText(own.Authorities!, File.ReadAllText(_other.CaFile));
        Assert.Null(await FailureAsync(node, oldClient));
        Assert.Null(await FailureAsync(node, _other.Issue("app")));

        File.Copy(_other.CaFile, own.Authorities!, overwrite: true);
        Assert.NotNull(await FailureAsync(node, oldClient));
    }

    public void Dispose()
    {
        _authority.Dispose();
        _other.Dispose();
    }

    private Task<ServedNode> StartAsync(string certificates, int days = 1)
    {
        _authority.Issue("n1", days: days);
        return ServedNode.AloneAsync($"actorcluster.tls.clients {{ {_authority.Hocon}, client-certificates = {certificates} }}");
    }

    /// <summary>Why a put over a new connection fails; null if it works.</summary>
    private static async Task<string?> FailureAsync(ServedNode node, PemFiles files, string scheme = "")
    {
        using var client = new ActorClusterClient(new ActorClusterClientOptions
        {
            Endpoints = scheme + node.Client,
            RetryFor = TimeSpan.Zero,
            CaFile = files.Authorities,
            CertFile = files.Certificate,
            KeyFile = files.Key,
        });
        var failure = await Record.ExceptionAsync(() => client.Keys.PutAsync("k", "v"));
        return failure is null ? null : Assert.IsAssignableFrom<ActorClusterException>(failure).Message;
    }
}
