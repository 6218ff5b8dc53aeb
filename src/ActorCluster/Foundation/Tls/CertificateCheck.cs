using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorCluster.Client.Tls;

namespace ActorCluster.Tls;

/// <summary>
/// Checks a node's own certificates. Open connections outlive a certificate, so a bad one would otherwise show only at the next restart.
/// </summary>
/// <param name="section">The section of <c>tls</c> that names the files.</param>
/// <param name="certificates">Each check refreshes them, so that a renewal counts before the next handshake.</param>
/// <param name="warnBefore">How long before an expiry to warn.</param>
/// <param name="peer">
/// What the other members ask of the certificate. Null for clients, which may use other host names and authorities than the node.
/// </param>
internal sealed class CertificateCheck(
    string section, CertificatesInUse certificates, TimeSpan warnBefore, (PeerTls Rules, string Host)? peer = null)
{
    public CertificateFindings Run(DateTimeOffset now)
    {
        List<string> problems = [];
        var (content, unusable, passedOver) = certificates.Refresh(now);
        if (unusable is not null)
        {
            problems.Add($"the node would not start again: {unusable.Message}");
        }

        if (passedOver is not null)
        {
            problems.Add($"{passedOver}; the earlier certificate stays in use, but would not after a restart");
        }

        DateTimeOffset? expiry = null;
        try
        {
            expiry = content is null ? null : Inspect(content, now, problems);
        }
        catch (Exception cause) when (cause is CryptographicException or ArgumentException)
        {
            problems.Add($"the certificate cannot be checked: {cause.Message}");
        }

        return new(section, expiry, [.. problems.Select(problem => $"tls.{section}: {problem}")]);
    }

    /// <returns>When the first certificate of the chain expires.</returns>
    private DateTimeOffset Inspect(PemContent content, DateTimeOffset now, List<string> problems)
    {
        var own = content.Own!.TargetCertificate;
        using var chain = new X509Chain { ChainPolicy = TlsHandshakes.PolicyOf(content) };
        chain.ChainPolicy.VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid;
        chain.ChainPolicy.ExtraStore.AddRange(content.Own.IntermediateCertificates.ToArray());
        var isTrusted = chain.Build(own) || TlsHandshakes.PassesAuthority(chain, content, X509ChainStatusFlags.NotTimeValid);
        var links = chain.ChainElements.Select(element => element.Certificate).ToList();
        if (peer is var (rules, host))
        {
            Note(own, isTrusted ? rules.ProblemOf(own) : "is not trusted by ca-file");
            Note(own, own.MatchesHostname(host) ? null : $"is not issued for {host}");
            foreach (var issuer in links.Skip(1))
            {
                Note(issuer, PeerTls.UsageProblemOf(issuer));
            }
        }

        var first = links.Prepend(own).MinBy(certificate => certificate.NotAfter)!;
        var (start, end) = (new DateTimeOffset(own.NotBefore.ToUniversalTime()), new DateTimeOffset(first.NotAfter.ToUniversalTime()));
        Note(own, start > now ? $"is not valid before {start:u}" : null);
        Note(first, end <= now ? $"has expired at {end:u}" : end - now < warnBefore ? $"expires at {end:u}" : null);
        links.ForEach(link => link.Dispose());
        return end;

        void Note(X509Certificate2 certificate, string? problem)
        {
            if (problem is not null)
            {
                problems.Add($"the certificate of '{certificate.Subject}' {problem}");
            }
        }
    }
}

/// <summary>The result of a <see cref="CertificateCheck"/>; without an expiry if it could never read the files.</summary>
internal sealed record CertificateFindings(string Section, DateTimeOffset? Expiry, IReadOnlyList<string> Warnings);
