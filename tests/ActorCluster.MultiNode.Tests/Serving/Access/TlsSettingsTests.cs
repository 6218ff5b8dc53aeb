using System.Text;
using ActorCluster.Core;
using ActorCluster.Hocon;
using ActorCluster.Settings;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Access;

public sealed class TlsSettingsTests : IDisposable
{
    private readonly TestAuthority _authority = new();

    [Theory]
    [InlineData("actorcluster.tls.clients.client-certificates = required", "must name this node's certificate")]
    [InlineData("actorcluster.tls.clients { FILES, ca-file = \"\", client-certificates = optional }", "must name the authorities")]
    [InlineData("actorcluster.tls.clients { FILES, key-file = \"FOLDER/web.key\" }", "web.key is not the RSA or ECDSA key of")]
    [InlineData("actorcluster.tls.clients { FILES, key-file = \"\" }", "n1.pem holds no private key")]
    [InlineData("actorcluster.tls.clients { FILES, key-file = \"-----BEGIN SECRET\" }", "not its content")]
    [InlineData("actorcluster.tls.clients { FILES, cert-file = \"FOLDER/n1.key\" }", "n1.key holds no certificate")]
    [InlineData("actorcluster.tls.clients { FILES, ca-file = \"FOLDER/missing.pem\" }", "missing.pem cannot be read")]
    [InlineData("actorcluster.tls.clients { FILES, ca-file = \"FOLDER/n1.pem\" }", "holds no root certificate")]
    [InlineData("actorcluster.tls.peers { FILES, ca-file = \"\" }", "must name the authorities")]
    [InlineData("actorcluster.tls.peers { FILES, allowed-names = [n2] }", "allowed-names")]
    [InlineData("actorcluster.tls.peers { FILES, cert-file = \"FOLDER/web.pem\", key-file = \"FOLDER/web.key\" }", "and clientAuth")]
    [InlineData("actorcluster.tls.peers { FILES }, akka.remote.dot-netty.tcp.tcp-nodelay = on", "choose DotNetty")]
    public void Wrong_settings_are_refused_with_their_cause(string settings, string cause)
    {
        _authority.Issue("n1");
        _authority.Issue("web", TestAuthority.ServerAuth);
        var text = ServedNode.Member("n1") + settings.Replace("FILES", _authority.Hocon).Replace("FOLDER", _authority.Folder);

        var message = Assert.Throws<SettingsException>(() => NodeSettings.Read(HoconFile.Parse(text), new NodeId("n1"))).Message;

        Assert.Contains(cause, message);
        Assert.DoesNotContain("SECRET", message);
    }

    [Fact]
    public void A_file_that_begins_with_the_issuer_is_not_blamed_on_the_key()
    {
        var files = _authority.Issue("n1");
        File.WriteAllLines(files.Certificate!, [File.ReadAllText(_authority.IntermediateFile), File.ReadAllText(files.Certificate!)]);
        Assert.Contains("n1.pem begins with an authority", Assert.Throws<FormatException>(() => files.Read()).Message);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void Files_that_were_saved_on_Windows_and_joined_are_read(string encoding)
    {
        var files = _authority.Issue("n1");
        var clean = files.Read().Own!;
        var joined = $"Bag Attributes\n{File.ReadAllText(files.Key!)}\uFEFF{File.ReadAllText(files.Certificate!)}";
        File.WriteAllText(files.Certificate!, joined.ReplaceLineEndings("\r\n"), Encoding.GetEncoding(encoding));

        var read = (files with { Key = null }).Read().Own!;

        Assert.Equal(clean.TargetCertificate, read.TargetCertificate);
        Assert.Single(read.IntermediateCertificates);
    }

    public void Dispose() => _authority.Dispose();
}
