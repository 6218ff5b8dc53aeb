using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace ActorCluster.Client.Tls;

/// <summary>Follows PEM files, and keeps their last good content. A node's handshakes and its regular check share one.</summary>
internal sealed class CertificatesInUse(PemFiles files)
{
    private readonly Lock _gate = new();
    private PemContent? _read;
    private PemContent? _used;

    public PemFiles Files => files;

    /// <summary>Reads the files. A certificate outside its dates does not replace one within them; new authorities count at once.</summary>
    public CertificateChoice Refresh(DateTimeOffset now)
    {
        lock (_gate)
        {
            FormatException? unusable = null;
            try
            {
                _read = files.Read(_read);
            }
            catch (FormatException cause)
            {
                unusable = cause;
            }

            var passedOver = _used?.Own is { } own && DateProblemOf(own, now) is null ? DateProblemOf(_read!.Own!, now) : null;
            _used = passedOver is null ? _read : _read! with { Own = _used!.Own };
            return new(_used, unusable, passedOver);
        }
    }

    private string? DateProblemOf(SslStreamCertificateContext own, DateTimeOffset now) => own.IntermediateCertificates
        .Prepend(own.TargetCertificate).Select(each => DateProblemOf(each, now)).FirstOrDefault(problem => problem is not null);

    private string? DateProblemOf(X509Certificate2 certificate, DateTimeOffset now)
    {
        var (start, end) = (certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());
        return start > now ? $"the certificate of '{certificate.Subject}' in {files.Certificate} is not valid before {start:u}"
            : end <= now ? $"the certificate of '{certificate.Subject}' in {files.Certificate} has expired at {end:u}"
            : null;
    }
}

/// <param name="Content">What handshakes use; null if the files were never usable.</param>
/// <param name="Unusable">Why the files cannot be used now; null if they can.</param>
/// <param name="PassedOver">Why an earlier certificate is used instead of the file's; null if none is.</param>
internal sealed record CertificateChoice(PemContent? Content, FormatException? Unusable, string? PassedOver);
