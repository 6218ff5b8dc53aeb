using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace ActorCluster.Client.Tls;

/// <summary>Makes the options of each TLS handshake from what the PEM files hold at that moment.</summary>
internal sealed class TlsHandshakes
{
    private readonly CertificatesInUse _certificates;
    private readonly Action<string>? _warn;
    private string? _problem;

    /// <param name="certificates">Their files must be usable at first.</param>
    /// <param name="warn">Told once when earlier content of the files stays in use. Null: handshakes fail with unusable files.</param>
    public TlsHandshakes(CertificatesInUse certificates, Action<string>? warn = null)
    {
        (_certificates, _warn) = (certificates, warn);
        Reload();
    }

    /// <summary>Whether the other side is also trusted if it has this side's own certificate, and so its key.</summary>
    public bool TrustsOwn { get; init; }

    /// <summary>Whether this side shows its certificate as a client.</summary>
    public bool ShowsOwn { get; init; } = true;

    /// <summary>Says what else is wrong with a trusted certificate; null for nothing.</summary>
    public Func<X509Certificate2, string?>? Check { get; init; }

    /// <summary>The common name in a certificate's subject; null unless there is exactly one.</summary>
    public static string? CommonNameOf(X509Certificate2 certificate) =>
        certificate.SubjectName.EnumerateRelativeDistinguishedNames()
            .Where(part => !part.HasMultipleElements && part.GetSingleElementType().Value == "2.5.4.3")
            .ToList() is [var only] ? only.GetSingleElementValue() : null;

    public SslClientAuthenticationOptions AsClientOf(string host)
    {
        var content = Reload();
        return new SslClientAuthenticationOptions
        {
            TargetHost = host.Trim('[', ']'),
            EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
            AllowTlsResume = false,
            ClientCertificateContext = ShowsOwn ? content.Own : null,
            CertificateChainPolicy = PolicyOf(content),
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) => Accept(content, certificate, chain, errors, host),
        };
    }

    /// <param name="clients">Whether they must show a certificate.</param>
    /// <param name="refused">Told why a certificate is refused. The client learns only that its connection ends.</param>
    public SslServerAuthenticationOptions AsServer(ClientCertificates clients, Action<string>? refused = null)
    {
        var content = Reload();
        return new SslServerAuthenticationOptions
        {
            EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
            AllowTlsResume = false, // A resumed session would outlive the files that it was made with.
            ServerCertificateContext = content.Own,
            ClientCertificateRequired = clients != ClientCertificates.None,
            CertificateChainPolicy = PolicyOf(content),
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            {
                try
                {
                    return (certificate is null && clients != ClientCertificates.Required)
                        || Accept(content, certificate, chain, errors, "a client");
                }
                catch (AuthenticationException refusal)
                {
                    refused?.Invoke(refusal.Message);
                    throw;
                }
            },
        };
    }

    /// <summary>A client's stream wraps the refusal of a certificate in an exception that gives no reason.</summary>
    public static string ReasonOf(Exception failure) =>
        (failure is AuthenticationException { InnerException: AuthenticationException refusal } ? refusal : failure).Message;

    public static X509ChainPolicy PolicyOf(PemContent content)
    {
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        if (content.Authorities is { } authorities)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(authorities);
            policy.ExtraStore.AddRange(authorities);
        }

        return policy;
    }

    /// <summary>Whether a chain passes a trusted intermediate authority and lacks only a root. .NET itself trusts only roots.</summary>
    public static bool PassesAuthority(X509Chain chain, PemContent content, X509ChainStatusFlags ignored = default)
    {
        ignored |= X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;
        return chain.ChainStatus.All(found => (found.Status & ~ignored) == 0)
            && chain.ChainElements.Skip(1).Select(link => link.Certificate).Any(issuer => PemFiles.IsAuthority(issuer) && IsValid(issuer)
                && content.Authorities?.Any(trusted => trusted.RawDataMemory.Span.SequenceEqual(issuer.RawData)) == true);

        // OpenSSL does not look at the dates of the last certificate of a chain without a root.
        bool IsValid(X509Certificate2 issuer) =>
            ignored.HasFlag(X509ChainStatusFlags.NotTimeValid) || (issuer.NotBefore <= DateTime.Now && DateTime.Now <= issuer.NotAfter);
    }

    /// <summary>Refuses by an exception, because the result false would lose the reason.</summary>
    private bool Accept(PemContent content, X509Certificate? shown, X509Chain? chain, SslPolicyErrors errors, string host)
    {
        if (shown is not X509Certificate2 certificate)
        {
            throw new AuthenticationException("the other side has shown no certificate");
        }

        if (TrustsOwn && content.Own is { } own && own.TargetCertificate.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span))
        {
            return true;
        }

        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors) && chain is not null && PassesAuthority(chain, content))
        {
            errors &= ~SslPolicyErrors.RemoteCertificateChainErrors;
        }

        var problem = errors switch
        {
            SslPolicyErrors.None => Check?.Invoke(certificate),
            SslPolicyErrors.RemoteCertificateNameMismatch => $"is not issued for {host}",
            _ when chain?.ChainStatus is [{ Status: X509ChainStatusFlags.NotValidForUsage }] =>
                "or its issuer lacks an extended key usage: a client needs clientAuth, a server serverAuth, a peer both",
            _ => $"is not trusted by {_certificates.Files.Authorities ?? "the operating system"}: "
                + string.Join(", ", (chain?.ChainStatus ?? []).Select(status => status.StatusInformation.Trim())),
        };
        return problem is null ? true : throw new AuthenticationException($"the certificate of '{certificate.Subject}' {problem}");
    }

    private PemContent Reload()
    {
        var (content, unusable, passedOver) = _certificates.Refresh(DateTimeOffset.UtcNow);
        if (content is null || (unusable is not null && _warn is null))
        {
            throw unusable!;
        }

        var problem = unusable?.Message ?? passedOver;
        if (Interlocked.Exchange(ref _problem, problem) != problem && problem is not null)
        {
            _warn?.Invoke($"{problem}. The certificates that were read before stay in use");
        }

        return content;
    }
}

/// <summary>Whether a server asks its clients for certificates.</summary>
internal enum ClientCertificates
{
    None,
    Optional,
    Required,
}
