using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ActorCluster.IO;
using ActorCluster.Settings;
using ActorCluster.Tls;

namespace ActorCluster.Server.Cli.Security;

/// <summary>Fills a <see cref="TlsFolder"/>. Peers have their own authority, so no client's certificate admits one.</summary>
internal static class MemberCertificates
{
    private static readonly string[] Sections = [TlsFolder.Clients, TlsFolder.Peers];

    /// <summary>For a command on the node's own machine, and for a forwarded port.</summary>
    private static readonly string[] Loopback = ["localhost", "127.0.0.1", "::1"];

    /// <summary>Gives each member in the settings new certificates. An empty folder gets its authorities first.</summary>
    /// <returns>The lines for the operator.</returns>
    /// <exception cref="FormatException">The folder belongs to authorities whose keys it lacks.</exception>
    public static List<string> Issue(NodeSettings settings, TlsFolder folder, DateTimeOffset now)
    {
        if (!Sections.All(section => File.Exists(folder.AuthorityOf(section))))
        {
            CreateAuthorities(settings, folder, now);
        }

        foreach (var section in Sections)
        {
            using var authority = Load(folder.AuthorityOf(section));
            var trusted = $"{authority.ExportCertificatePem()}\n";
            foreach (var member in settings.Members)
            {
                var files = folder.FilesOf(member.Name, section);
                var hosts = section == TlsFolder.Peers ? [member.Remoting.Host] : ClientHostsOf(member, folder);
                OwnerOnly.CreateFolder(folder.FolderOf(member.Name));
                Write(files.Authorities!, trusted);
                Write(files.Certificate!, CertificateAuthority.Issue(authority, member.Name.Name, hosts, now));
            }

            if (section == TlsFolder.Clients)
            {
                File.WriteAllText(folder.Trusted, trusted);
            }
        }

        var names = string.Join(", ", settings.Members.Select(member => member.Name));
        return
        [
            $"{folder.Root} has new certificates for {names}. Each node needs the subfolder with its name.",
            $"Clients trust {folder.Trusted}. Keep {folder.Authorities} in your secret store, for 'actorcluster certificates'.",
        ];
    }

    private static void CreateAuthorities(NodeSettings settings, TlsFolder folder, DateTimeOffset now)
    {
        if (File.Exists(folder.Trusted) || settings.Members.Any(member => folder.Has(member.Name)))
        {
            throw new FormatException(
                $"{folder.Root} has certificates, but not the keys of their authorities: put {folder.Authorities} back. "
                + "The running nodes would not trust a new authority");
        }

        OwnerOnly.CreateFolder(folder.Authorities);
        foreach (var section in Sections)
        {
            Write(folder.AuthorityOf(section), CertificateAuthority.Create($"ActorCluster {section} CA", now));
        }
    }

    private static X509Certificate2 Load(string file)
    {
        try
        {
            return X509Certificate2.CreateFromPemFile(file);
        }
        catch (CryptographicException cause)
        {
            throw new FormatException($"{file} holds no certificate with its key: {cause.Message}", cause);
        }
    }

    private static string[] ClientHostsOf(MemberSettings member, TlsFolder folder) =>
        [member.Client.Host, member.Http.Host, member.KafkaAdvertised?.Host ?? member.Client.Host, .. folder.Hosts, .. Loopback];

    private static void Write(string file, string text) => OwnerOnly.Replace(file, Encoding.ASCII.GetBytes(text));
}
