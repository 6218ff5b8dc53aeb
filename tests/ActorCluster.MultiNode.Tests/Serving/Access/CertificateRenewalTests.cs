using ActorCluster.Client.Tls;
using ActorCluster.Tls;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Access;

public sealed class CertificateRenewalTests : IDisposable
{
    private readonly TestAuthority _authority = new();
    private readonly List<string> _logged = [];
    private readonly CertificateCheck _check;
    private readonly TlsHandshakes _handshakes;

    public CertificateRenewalTests()
    {
        var peers = new PeerTls(_authority.Issue("n1", days: 2), []);
        (_check, _handshakes) = (new TlsSettings(Peers: peers).Checks("127.0.0.1").Single(), peers.Handshakes(_logged.Add));
    }

    private int ShownDaysLeft => DaysUntil(_handshakes.AsClientOf("n2").ClientCertificateContext!.TargetCertificate.NotAfter);

    [Theory]
    [InlineData(1, 5, "is not valid before")]
    [InlineData(-7, -1, "has expired at")]
    public void A_certificate_outside_its_dates_does_not_replace_a_valid_one(int fromDay, int days, string warning)
    {
        _authority.Issue("n1", days: days, fromDay: fromDay);
        var findings = _check.Run(DateTimeOffset.UtcNow);
        Assert.Equal((2, 2, 2), (ShownDaysLeft, ShownDaysLeft, DaysUntil(findings.Expiry!.Value)));
        Assert.Contains(warning, Assert.Single(findings.Warnings));
        Assert.Contains(warning, Assert.Single(_logged));
    }

    [Fact]
    public void The_dates_of_an_intermediate_authority_count_too()
    {
        using var expired = new TestAuthority(sibling: _authority, days: -1);
        expired.Issue("n1", days: 5);
        foreach (var file in Directory.GetFiles(expired.Folder, "n1.*"))
        {
            File.Copy(file, Path.Combine(_authority.Folder, Path.GetFileName(file)), overwrite: true);
        }

        Assert.Equal(2, ShownDaysLeft);
        Assert.Contains("CN=intermediate", Assert.Single(_logged));
    }

    [Fact]
    public void An_early_certificate_is_used_once_its_time_has_come()
    {
        _authority.Issue("n1", days: 5, fromDay: 1);
        Assert.Equal(2, ShownDaysLeft);
        Assert.Empty(_check.Run(DateTimeOffset.UtcNow.AddHours(25)).Warnings);
        Assert.Equal(5, ShownDaysLeft);
    }

    [Fact]
    public void A_renewed_certificate_outlives_its_files_although_no_connection_has_used_it()
    {
        var renewed = _authority.Issue("n1", days: 5);
        _check.Run(DateTimeOffset.UtcNow);
        File.Delete(renewed.Key!);
        Assert.Equal(5, ShownDaysLeft);
    }

    public void Dispose() => _authority.Dispose();

    private static int DaysUntil(DateTimeOffset end) => (int)Math.Round((end - DateTimeOffset.UtcNow).TotalDays);
}
