using System.Security.Cryptography.X509Certificates;
using ActorCluster.Client.Tls;
using Akka.Actor.Setup;

namespace ActorCluster.Tls;

/// <summary>What a node encrypts. A part is null if it is off.</summary>
internal sealed record TlsSettings(ClientTls? Clients = null, PeerTls? Peers = null)
{
    /// <summary>How long before a certificate expires the node warns.</summary>
    public TimeSpan WarnBefore { get; init; }

    /// <summary>Null unless the settings name one. It may not have this member's files yet.</summary>
    public TlsFolder? Folder { get; init; }

    public string ClientScheme => Clients is null ? "http" : "https";

    public string PeerScheme => Peers is null ? "http" : "https";

    /// <summary>A check for each part that is on.</summary>
    public IEnumerable<CertificateCheck> Checks(string remotingHost)
    {
        if (Clients is not null)
        {
            yield return new("clients", Clients.InUse, WarnBefore);
        }

        if (Peers is not null)
        {
            yield return new("peers", Peers.InUse, WarnBefore, (Peers, remotingHost));
        }
    }
}

/// <summary>TLS at the client address and the HTTP address.</summary>
internal sealed record ClientTls(PemFiles Files, ClientCertificates Certificates)
{
    public CertificatesInUse InUse { get; } = new(Files);

    /// <summary>For serving clients, and for the calls that are made in this node's name: to join, to repair, to see it start.</summary>
    public TlsHandshakes Handshakes(Action<string>? warn = null) =>
        new(InUse, warn) { TrustsOwn = true, ShowsOwn = Certificates == ClientCertificates.Required };
}

/// <summary>TLS between nodes. Both sides show certificates. The transport finds this among the setups of its actor system.</summary>
/// <param name="files">This node's.</param>
/// <param name="allowedNames">The common names of the members' certificates; empty for any.</param>
internal sealed class PeerTls(PemFiles files, IReadOnlyList<string> allowedNames) : Setup
{
    private const string ServerAuth = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuth = "1.3.6.1.5.5.7.3.2";

    public CertificatesInUse InUse { get; } = new(files);

    public TlsHandshakes Handshakes(Action<string> warn) => new(InUse, warn) { Check = ProblemOf };

    /// <summary>Why a certificate is not one of a member; null if it may be.</summary>
    public string? ProblemOf(X509Certificate2 certificate) => UsageProblemOf(certificate)
        ?? (allowedNames.Count == 0 || allowedNames.Contains(TlsHandshakes.CommonNameOf(certificate))
            ? null
            : "must have one of actorcluster.tls.peers.allowed-names as its common name");

    /// <summary>Members are both servers and clients. The usages of an issuer restrict all that it issues.</summary>
    public static string? UsageProblemOf(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().FirstOrDefault()?.EnhancedKeyUsages is { } usages
        && (usages[ServerAuth] is null || usages[ClientAuth] is null)
            ? "must allow both serverAuth and clientAuth"
            : null;
}
