using System.Security.Cryptography.X509Certificates;
using ActorCluster.Client.Tls;
using ActorCluster.Core;
using ActorCluster.Remoting;
using ActorCluster.Tls;
using Akka.Configuration;

namespace ActorCluster.Settings;

/// <content>The section <c>tls</c>. Its files are read here once, so that a node with wrong ones does not start.</content>
internal static partial class NodeSettingsReader
{
    private static TlsSettings ReadTls(SettingsReader reader, NodeId name, Config deployment)
    {
        var hosts = reader.Texts("hosts");
        foreach (var host in hosts.Where(host => Uri.CheckHostName(host) == UriHostNameType.Unknown))
        {
            reader.Refuse("hosts", host, "must be host names or IP addresses, without a port");
        }

        var folder = reader.OptionalText("folder") is null ? null : new TlsFolder(reader.FullPath("folder"), hosts);
        var own = folder?.Has(name) == true ? folder : null;
        var clients = ReadClientTls(reader.Section("clients"), name, own?.FilesOf(name, TlsFolder.Clients));
        var settings = new TlsSettings(clients, ReadPeerTls(reader.Section("peers"), name, own?.FilesOf(name, TlsFolder.Peers)))
        {
            Folder = folder,
            WarnBefore = reader.Duration("warn-before", TimeSpan.Zero, TimeSpan.FromDays(3650)),
        };
        if (settings.Peers is not null && TcpSettings.NeedDotNetty(deployment))
        {
            reader.Refuse("peers", "{ … }", "needs the built-in transport, but the settings under akka.remote choose DotNetty");
        }

        return settings;
    }

    private static ClientTls? ReadClientTls(SettingsReader reader, NodeId name, PemFiles? made)
    {
        var certificates = reader.OneOf("client-certificates", "none", "optional", "required") switch
        {
            "required" => ClientCertificates.Required,
            "optional" => ClientCertificates.Optional,
            _ => ClientCertificates.None,
        };
        var files = ReadPemFiles(reader, name, made);
        if (files is (null, null, null) && certificates == ClientCertificates.None)
        {
            return null;
        }

        CheckPemFiles(reader, files, needsAuthorities: certificates != ClientCertificates.None);
        return new ClientTls(files, certificates);
    }

    private static PeerTls? ReadPeerTls(SettingsReader reader, NodeId name, PemFiles? made)
    {
        var allowedNames = reader.Texts("allowed-names");
        var files = ReadPemFiles(reader, name, made);
        if (files is (null, null, null) && allowedNames.Count == 0)
        {
            return null;
        }

        var peers = new PeerTls(files, allowedNames);
        if (CheckPemFiles(reader, files, needsAuthorities: true) is { } own && peers.ProblemOf(own) is { } problem)
        {
            reader.Refuse("cert-file", files.Certificate, problem);
        }

        return peers;
    }

    /// <summary>The files of <c>tls.folder</c> stand in if the section names no certificate.</summary>
    private static PemFiles ReadPemFiles(SettingsReader reader, NodeId name, PemFiles? made)
    {
        var files = new PemFiles(PathAt("cert-file"), PathAt("key-file"), PathAt("ca-file"));
        reader.RefuseUnknown();
        return made is not null && files is (null, null, var authorities)
            ? made with { Authorities = authorities ?? made.Authorities }
            : files;

        string? PathAt(string key)
        {
            var text = reader.OptionalText(key);
            if (text?.Contains("-----BEGIN", StringComparison.Ordinal) == true)
            {
                reader.Refuse(key, "-----BEGIN …", "must be the path of a file, not its content");
                return null;
            }

            return text is null ? null : reader.FullPath(key).Replace("{name}", name.Name, StringComparison.Ordinal);
        }
    }

    /// <returns>The node's own certificate; null if it is unusable.</returns>
    private static X509Certificate2? CheckPemFiles(SettingsReader reader, PemFiles files, bool needsAuthorities)
    {
        if (needsAuthorities && files.Authorities is null)
        {
            reader.Refuse("ca-file", null, "must name the authorities that issue the other side's certificates");
        }

        Load("ca-file", files.Authorities, new PemFiles(null, null, files.Authorities));
        if (files.Certificate is null)
        {
            reader.Refuse("cert-file", null, "must name this node's certificate, because the rest of this section asks for TLS");
            return null;
        }

        return Load("cert-file", files.Certificate, files with { Authorities = null })?.Own!.TargetCertificate;

        PemContent? Load(string key, string? file, PemFiles part)
        {
            try
            {
                return part.Read();
            }
            catch (FormatException e)
            {
                reader.Refuse(key, file, $"must be usable, but {e.Message}");
                return null;
            }
        }
    }
}
