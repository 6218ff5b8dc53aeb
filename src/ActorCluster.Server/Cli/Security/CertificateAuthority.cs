using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ActorCluster.Server.Cli.Security;

/// <summary>Issues members' certificates. All texts are PEM, with the key after the certificate.</summary>
internal static class CertificateAuthority
{
    /// <summary>Safari refuses a server's certificate that is valid for more than 825 days.</summary>
    public static readonly TimeSpan MemberLifetime = TimeSpan.FromDays(820);

    private static readonly TimeSpan OwnLifetime = TimeSpan.FromDays(20 * 365);

    /// <summary>A machine's clock may be behind.</summary>
    private static readonly TimeSpan Backdating = TimeSpan.FromDays(1);

    private static readonly Oid ServerAuth = new("1.3.6.1.5.5.7.3.1");
    private static readonly Oid ClientAuth = new("1.3.6.1.5.5.7.3.2");

    /// <summary>The name gets a random ending, because OpenSSL may try only the first of two authorities with the same name.</summary>
    public static string Create(string name, DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = RequestOf($"{name} {RandomNumberGenerator.GetHexString(8, lowercase: true)}", key, X509KeyUsageFlags.KeyCertSign);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(pathLengthConstraint: 0));
        using var certificate = request.CreateSelfSigned(now - Backdating, now + OwnLifetime);
        return TextOf(certificate, key);
    }

    /// <summary>A member is both a server and a client of the others.</summary>
    public static string Issue(X509Certificate2 authority, string name, IEnumerable<string> hosts, DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = RequestOf(name, key, X509KeyUsageFlags.DigitalSignature);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForEndEntity(critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([ServerAuth, ClientAuth], critical: false));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
            authority, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        request.CertificateExtensions.Add(NamesOf(hosts));
        var start = new[] { now - Backdating, authority.NotBefore }.Max();
        var end = new[] { now + MemberLifetime, authority.NotAfter }.Min();
        using var certificate = request.Create(authority, start, end, RandomNumberGenerator.GetBytes(16));
        return TextOf(certificate, key);
    }

    private static CertificateRequest RequestOf(string commonName, ECDsa key, X509KeyUsageFlags usage)
    {
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(commonName);
        var request = new CertificateRequest(subject.Build(), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509KeyUsageExtension(usage, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request;
    }

    private static X509Extension NamesOf(IEnumerable<string> hosts)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts.Distinct(StringComparer.OrdinalIgnoreCase))
        {
            if (IPAddress.TryParse(host, out var address))
            {
                names.AddIpAddress(address);
            }
            else
            {
                names.AddDnsName(host.TrimEnd('.'));
            }
        }

        return names.Build();
    }

    private static string TextOf(X509Certificate2 certificate, ECDsa key) =>
        $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n";
}
