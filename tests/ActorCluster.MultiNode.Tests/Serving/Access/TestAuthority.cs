using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorCluster.Client.Tls;
using ActorCluster.Server.Nodes;

namespace ActorCluster.MultiNode.Tests.Access;

/// <summary>A root and an intermediate authority, which issue PEM files into a temporary folder.</summary>
internal sealed class TestAuthority : IDisposable
{
    public const string ServerAuth = "1.3.6.1.5.5.7.3.1";
    public const string ClientAuth = "1.3.6.1.5.5.7.3.2";

    private readonly DateTimeOffset _now = DateTimeOffset.UtcNow;
    private readonly X509Certificate2 _root;
    private readonly X509Certificate2 _intermediate;

    /// <param name="onlyFor">The intermediate authority's usage.</param>
    /// <param name="sibling">Lends its root.</param>
    /// <param name="namesake">Lends the names of its authorities, but no key.</param>
    /// <param name="days">When the intermediate authority expires.</param>
    public TestAuthority(string? onlyFor = null, TestAuthority? sibling = null, TestAuthority? namesake = null, int days = 8)
    {
        var names = namesake ?? this;
        var root = _root = sibling?._root ?? names.AuthorityRequest("root", NewKey()).CreateSelfSigned(_now.AddDays(-9), _now.AddDays(9));
        var key = NewKey();
        var request = names.AuthorityRequest("intermediate", key);
        if (onlyFor is not null)
        {
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(onlyFor)], critical: false));
        }

        _intermediate = request.Create(root, _now.AddDays(-8), _now.AddDays(days), [1]).CopyWithPrivateKey(key);
        File.WriteAllText(CaFile, root.ExportCertificatePem());
        File.WriteAllText(IntermediateFile, _intermediate.ExportCertificatePem());
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("actorcluster-pem-").FullName;

    public string CaFile => Path.Combine(Folder, "ca.pem");

    public string IntermediateFile => Path.Combine(Folder, "intermediate.pem");

    /// <summary>For a client without a certificate.</summary>
    public PemFiles Trust => new(null, null, CaFile);

    /// <summary>The settings of a section of <c>tls</c> for certificates that bear the nodes' names.</summary>
    public string Hocon => $"{HoconOf("{name}")}, ca-file = {ConfigFile.Quote(CaFile)} ";

    /// <summary>The settings for one certificate and its key.</summary>
    public string HoconOf(string name) =>
        $"cert-file = {ConfigFile.Quote($"{Folder}/{name}.pem")}, key-file = {ConfigFile.Quote($"{Folder}/{name}.key")}";

    public PemFiles Issue(string name, string? onlyFor = null, string address = "127.0.0.1", int days = 1, int fromDay = -7)
    {
        using var key = NewKey();
        var request = new CertificateRequest($"CN={name}, O=tests", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Parse(address));
        request.CertificateExtensions.Add(names.Build());
        OidCollection usages = onlyFor is null ? [new Oid(ServerAuth), new Oid(ClientAuth)] : [new Oid(onlyFor)];
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(usages, critical: false));
        var signer = X509SignatureGenerator.CreateForECDsa(_intermediate.GetECDsaPrivateKey()!);
        using var issued = request.Create(
            _intermediate.SubjectName, signer, _now.AddDays(fromDay), _now.AddDays(days), RandomNumberGenerator.GetBytes(8));
        var files = new PemFiles(Path.Combine(Folder, name + ".pem"), Path.Combine(Folder, name + ".key"), CaFile);
        File.WriteAllLines(files.Certificate!, [issued.ExportCertificatePem(), _intermediate.ExportCertificatePem()]);
        File.WriteAllText(files.Key!, key.ExportPkcs8PrivateKeyPem());
        return files;
    }

    public void Dispose() => Directory.Delete(Folder, recursive: true);

    private static ECDsa NewKey() => ECDsa.Create(ECCurve.NamedCurves.nistP256);

    private CertificateRequest AuthorityRequest(string name, ECDsa key) =>
        new($"CN={name} of {Path.GetFileName(Folder)}", key, HashAlgorithmName.SHA256)
        {
            CertificateExtensions = { X509BasicConstraintsExtension.CreateForCertificateAuthority() },
        };
}
