using System.Net;
using System.Net.Sockets;
using ActorCluster.Hocon;
using Akka.Configuration;

namespace ActorCluster.Hosting;

/// <summary>Chooses ports for a cluster of one, so that the hosts of tests can run side by side.</summary>
internal static class PortZero
{
    /// <summary>Replaces port 0 in the addresses of the member at this path.</summary>
    public static Config Fill(Config settings, string member)
    {
        // All stay bound until the last is chosen, so they differ.
        List<Socket> held = [];
        try
        {
            foreach (var key in new[] { $"{member}.client", $"{member}.http", $"{member}.remoting" })
            {
                if (settings.HasPath(key) && settings.GetValue(key).IsString() && settings.GetString(key) is [.. var host, ':', '0'])
                {
                    var address = host.StartsWith('[') ? IPAddress.IPv6Loopback : IPAddress.Loopback;
                    held.Add(new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp));
                    held[^1].Bind(new IPEndPoint(address, 0));
                    var chosen = HoconWriter.Quote($"{host}:{((IPEndPoint)held[^1].LocalEndPoint!).Port}");
                    settings = ConfigurationFactory.ParseString($"{key} = {chosen}").WithFallback(settings);
                }
            }

            return settings;
        }
        finally
        {
            held.ForEach(socket => socket.Dispose());
        }
    }
}
