using System.Net;

namespace ActorCluster.Settings;

/// <summary>
/// Who can reach a node, and what protects it. A node that other machines can reach needs <c>tls.peers</c> to start, and asks every client
/// for a login, unless its settings say <c>insecure</c>.
/// </summary>
internal static class Exposure
{
    public const string InsecureWarning = "this node is insecure: other machines can reach it, and its settings have 'insecure = on'";

    extension(NodeSettings settings)
    {
        /// <summary>Whether the node listens beyond the loopback. A host name counts, because its address can change.</summary>
        public bool IsReachable => settings.ListenHost is { } host
            ? !IPAddress.IsLoopback(host)
            : !AddressesOf(settings.Self).All(address => IsLoopback(address.Host));

        /// <summary>Settings with <c>tls.folder</c> behave on the loopback as they will elsewhere, so they can be tried there.</summary>
        public bool MustBeSecure => (settings.IsReachable || settings.Tls.Folder is not null) && !settings.IsInsecure;

        /// <summary>Whether the node asks for logins even if the cluster's log has authentication off.</summary>
        public bool RequiresLogins => settings.MustBeSecure || settings.Auth.Oidc is not null;

        /// <summary>The names and addresses under which the settings know the members.</summary>
        public IEnumerable<string> MemberHosts => settings.Members.SelectMany(AddressesOf).Select(address => address.Host);
    }

    /// <summary>Browsers resolve every name under localhost to the loopback, without asking DNS.</summary>
    public static bool IsLoopback(string host) => IPAddress.TryParse(host, out var address)
        ? IPAddress.IsLoopback(address)
        : $".{host.TrimEnd('.')}".EndsWith(".localhost", StringComparison.OrdinalIgnoreCase);

    /// <exception cref="SettingsException">The node lacks the certificate that it needs for its peers.</exception>
    public static void RequireProtection(NodeSettings settings)
    {
        const string OtherWay = "Or do without TLS and authentication, with actorcluster.insecure = on";
        if (settings is { IsInsecure: false, Tls: { Peers: null, Folder: { } folder } })
        {
            var rule = $"{folder.FolderOf(settings.Name)} is missing, so tls.peers is off. 'actorcluster init --config FILE' makes it "
                + $"for a new cluster, and 'actorcluster certificates' for an existing one. {OtherWay}";
            throw new SettingsException([new SettingsError("actorcluster.tls.folder", folder.Root, rule)]);
        }

        if (settings is { MustBeSecure: true, Tls.Peers: null })
        {
            const string Rule = "other machines can reach this node, and could join its cluster. Name your certificates "
                + $"here, or set actorcluster.tls.folder, which 'actorcluster init' or 'actorcluster certificates' then fills. {OtherWay}";
            throw new SettingsException([new SettingsError("actorcluster.tls.peers", null, Rule)]);
        }
    }

    private static IEnumerable<HostPort> AddressesOf(MemberSettings member) =>
        new[] { member.Client, member.Http, member.Remoting, member.Kafka }.OfType<HostPort>();
}
