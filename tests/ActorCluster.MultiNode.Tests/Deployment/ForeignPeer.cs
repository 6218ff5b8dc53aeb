using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using ActorCluster.MultiNode.Tests.Faults;
using ActorCluster.Server.Cli.Security;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Deployment;

/// <summary>Has a member's name, but the certificate of another cluster.</summary>
internal static class ForeignPeer
{
    private const int RemotingPort = 4053;

    public static async Task AssertIsRefusedAsync(NamespaceNetwork network, int slot, string commonName, Func<string> log)
    {
        var own = CertificateAuthority.Create("another cluster", DateTimeOffset.UtcNow);
        using var authority = X509Certificate2.CreateFromPem(own, own);
        var issued = CertificateAuthority.Issue(authority, commonName, [commonName], DateTimeOffset.UtcNow);
        using var certificate = X509Certificate2.CreateFromPem(issued, issued);
        using var socket = network.OpenSocket();
        await socket.ConnectAsync(IPAddress.Parse(network.AddressOf(slot)), RemotingPort);
        await using var tls = new SslStream(new NetworkStream(socket));
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = commonName,
            LocalCertificateSelectionCallback = (_, _, _, _, _) => certificate,
            RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null,
        };

        var failure = await Record.ExceptionAsync(async () =>
        {
            await tls.AuthenticateAsClientAsync(options);
            await tls.ReadExactlyAsync(new byte[1]).AsTask().WaitAsync(ServedNode.Patience);
        });

        Assert.True(failure is IOException or System.Security.Authentication.AuthenticationException, $"{failure}");
        await Eventually.HoldsAsync("the node names the certificate that it has refused", () => log().Contains("CN=another cluster")
            || log().Split('\n').Any(line => line.Contains("TLS with") && line.Contains($"CN={commonName}")));
    }
}
