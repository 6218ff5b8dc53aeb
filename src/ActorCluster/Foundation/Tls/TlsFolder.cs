using ActorCluster.Client.Tls;
using ActorCluster.Core;

namespace ActorCluster.Tls;

/// <summary>
/// The files that <c>tls.folder</c> names. A key is in one file with its certificate, so one rename renews both.
/// <code>
/// ca.pem                                    what clients trust
/// ca.keys/clients.pem, peers.pem            the two CAs with their keys; no node reads them
/// NAME/clients.pem, peers.pem               a member's certificates with their keys
/// NAME/clients-ca.pem, peers-ca.pem         what that member trusts
/// </code>
/// </summary>
/// <param name="Root">An absolute path.</param>
/// <param name="Hosts">Further names in the certificates that clients see.</param>
internal sealed record TlsFolder(string Root, IReadOnlyList<string> Hosts)
{
    public const string Clients = "clients";
    public const string Peers = "peers";

    public string Trusted => Path.Combine(Root, "ca.pem");

    /// <summary>The dot keeps it apart from a member's folder.</summary>
    public string Authorities => Path.Combine(Root, "ca.keys");

    public string FolderOf(NodeId member) => Path.Combine(Root, member.Name);

    public bool Has(NodeId member) => Directory.Exists(FolderOf(member));

    /// <param name="section"><see cref="Clients"/> or <see cref="Peers"/>.</param>
    public string AuthorityOf(string section) => Path.Combine(Authorities, $"{section}.pem");

    public PemFiles FilesOf(NodeId member, string section) =>
        new(Path.Combine(FolderOf(member), $"{section}.pem"), Key: null, Path.Combine(FolderOf(member), $"{section}-ca.pem"));
}
