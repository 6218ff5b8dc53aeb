using System.Net;
using System.Net.NetworkInformation;

namespace ActorCluster.Bank;

/// <summary>Four ports of 127.0.0.1 for each branch: one for the application, three for its node.</summary>
internal sealed record Ports(int[] All)
{
    public const int Branches = 5;

    /// <summary>Below those that the system gives to outgoing connections. They rise, so branch 0 becomes the oldest member.</summary>
    public static Ports Free()
    {
        var used = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(listener => listener.Port);
        return new([.. Enumerable.Range(10_000, 5000).Except(used).Shuffle().Take(4 * Branches).Order()]);
    }

    public int Application(int branch) => All[4 * branch];

    public int Node(int branch) => All[(4 * branch) + 1];

    public string Member(int branch) =>
        $"n{branch} {{ remoting = {At(Node(branch))}, client = {At(All[(4 * branch) + 2])}, http = {At(All[(4 * branch) + 3])} }}";

    private static string At(int port) => $"\"{IPAddress.Loopback}:{port}\"";
}
