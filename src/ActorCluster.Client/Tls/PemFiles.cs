using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ActorCluster.Client.Tls;

/// <summary>The paths of the PEM files of one side of a connection.</summary>
/// <param name="Certificate">Its certificate, followed by any intermediate ones; null for none.</param>
/// <param name="Key">The private key; null if it is in the certificate's file.</param>
/// <param name="Authorities">The certificates that it trusts; null for those of the operating system.</param>
internal sealed record PemFiles(string? Certificate, string? Key, string? Authorities)
{
    /// <summary>Reads the files.</summary>
    /// <param name="earlier">Returned if the files have not changed since.</param>
    /// <exception cref="FormatException">A file is missing or wrong. The message names it.</exception>
    public PemContent Read(PemContent? earlier = null)
    {
        if (Certificate is null && Key is not null)
        {
            throw new FormatException($"the key {Key} needs a certificate");
        }

        string[] texts = [TextOf(Certificate), TextOf(Key ?? Certificate), TextOf(Authorities)];
        return earlier is not null && earlier.Texts.SequenceEqual(texts)
            ? earlier
            : new PemContent(texts, Certificate is null ? null : Own(texts[0], texts[1]), Authorities is null ? null : Trusted(texts[2]));
    }

    public static bool IsAuthority(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(constraints => constraints.CertificateAuthority);

    private SslStreamCertificateContext Own(string certificates, string key)
    {
        var chain = CertificatesIn(Certificate!, certificates);
        try
        {
            var own = X509Certificate2.CreateFromPem(certificates, key);
            if (OperatingSystem.IsWindows())
            {
                // Windows cannot use a key for TLS that exists only in memory.
                own = X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), null);
            }

            return SslStreamCertificateContext.Create(own, chain, offline: true);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException && chain.Count > 1 && IsAuthority(chain[0]))
        {
            throw new FormatException($"{Certificate} begins with an authority: the certificate of the key must come first", e);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            var problem = key.Contains("ENCRYPTED", StringComparison.Ordinal) ? "holds an encrypted key; 'openssl pkey' decrypts it"
                : key.Contains("PRIVATE KEY", StringComparison.Ordinal) ? $"is not the RSA or ECDSA key of {Certificate}"
                : "holds no private key in PEM form";
            throw new FormatException($"{Key ?? Certificate} {problem}", e);
        }
    }

    private X509Certificate2Collection Trusted(string text)
    {
        var trusted = CertificatesIn(Authorities!, text);
        return trusted.Any(certificate => certificate.Subject == certificate.Issuer) || trusted.All(IsAuthority)
            ? trusted
            : throw new FormatException(
                $"{Authorities} holds no root certificate, but a server's or client's: give the certificate of the authority instead");
    }

    private static X509Certificate2Collection CertificatesIn(string file, string text)
    {
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPem(text);
        }
        catch (CryptographicException e)
        {
            throw new FormatException($"{file} holds a damaged certificate: {e.Message}", e);
        }

        return certificates.Count > 0 ? certificates : throw new FormatException($"{file} holds no certificate in PEM form");
    }

    private static string TextOf(string? file)
    {
        try
        {
            // In files that were joined, a block may follow a byte order mark or the last block's line. .NET would skip both blocks.
            return file is null ? "" : File.ReadAllText(file).Replace('\uFEFF', '\n').Replace("-----BEGIN", "\n-----BEGIN");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new FormatException($"{file} cannot be read: {e.Message}", e);
        }
    }
}

/// <summary>What <see cref="PemFiles"/> held when they were read.</summary>
internal sealed record PemContent(IReadOnlyList<string> Texts, SslStreamCertificateContext? Own, X509Certificate2Collection? Authorities);
