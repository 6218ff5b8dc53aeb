using Akka.Configuration;

namespace ActorCluster.Remoting;

/// <summary>What <see cref="TcpTransport"/> reads of <c>akka.remote.dot-netty.tcp</c>. The keys mean what they mean to DotNetty.</summary>
/// <param name="Hostname">Where to listen: an IP address or a DNS name.</param>
/// <param name="Port">0 for any free port.</param>
/// <param name="PublicHostname">What other nodes are told, where that differs from <paramref name="Hostname"/>.</param>
/// <param name="PublicPort">The same for the port; 0 where it does not differ.</param>
/// <param name="PreferIPv6">Which address of a DNS name to listen at.</param>
/// <param name="Backlog">Connections that may wait to be accepted.</param>
/// <param name="ConnectionTimeout">How long remoting waits for a connection and its handshake.</param>
/// <param name="MaxPayloadBytes">The largest message.</param>
/// <param name="MaxWaitingBytes">Above this much unsent data a connection takes no further message.</param>
/// <param name="SendBufferBytes">Of the socket; 0 leaves it to the operating system.</param>
/// <param name="ReceiveBufferBytes">Of the socket; 0 leaves it to the operating system.</param>
internal sealed record TcpSettings(
    string Hostname,
    int Port,
    string PublicHostname,
    int PublicPort,
    bool PreferIPv6,
    int Backlog,
    TimeSpan ConnectionTimeout,
    int MaxPayloadBytes,
    long MaxWaitingBytes,
    int SendBufferBytes,
    int ReceiveBufferBytes)
{
    private const string Section = "akka.remote.dot-netty.tcp";

    private static readonly string[] Keys =
    [
        "applied-adapters", "hostname", "port", "public-hostname", "public-port", "dns-use-ipv6", "backlog", "connection-timeout",
        "maximum-frame-size", "write-buffer-high-water-mark", "send-buffer-size", "receive-buffer-size",
    ];

    /// <param name="config">The transport's section.</param>
    public static TcpSettings Read(Config config)
    {
        var hostname = config.GetString("hostname");
        var publicHostname = config.GetString("public-hostname");
        return new TcpSettings(
            hostname,
            config.GetInt("port"),
            string.IsNullOrEmpty(publicHostname) ? hostname : publicHostname,
            config.GetInt("public-port"),
            config.GetBoolean("dns-use-ipv6"),
            config.GetInt("backlog"),
            config.GetTimeSpan("connection-timeout"),
            Bytes("maximum-frame-size"),
            Bytes("write-buffer-high-water-mark"),
            Bytes("send-buffer-size"),
            Bytes("receive-buffer-size"));

        int Bytes(string key) => checked((int)(config.GetByteSize(key) ?? 0));
    }

    /// <summary>
    /// Whether a deployment needs DotNetty: it chooses the transports itself, or sets something in DotNetty's section that
    /// <see cref="TcpTransport"/> does not read, such as <c>enable-ssl</c>.
    /// </summary>
    public static bool NeedDotNetty(Config deployment) =>
        deployment.HasPath("akka.remote.enabled-transports")
        || (deployment.HasPath(Section) && deployment.GetConfig(Section).AsEnumerable().Any(setting => !Keys.Contains(setting.Key)));
}
