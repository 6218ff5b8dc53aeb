using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace ActorCluster.MultiNode.Tests.Faults;

/// <summary>
/// A network of its own: a namespace for each node and one for the clients, which holds the bridge between them. Nothing of it is seen outside, and all of it is
/// gone when it is disposed of. A cut in one direction is a wrong hardware address at the sender: its packets go nowhere, those of the other direction arrive.
/// </summary>
internal sealed partial class NamespaceNetwork : IDisposable
{
    private const string Nowhere = "02:00:00:00:00:99";
    private const int NewNetwork = 0x40000000;
    private static int made;

    private readonly string name = $"ac{Environment.ProcessId}x{Interlocked.Increment(ref made)}";
    private readonly int count;
    private readonly int places;
    private readonly HashSet<(int From, int To)> cuts = [];

    /// <param name="nodes">How many nodes it is for.</param>
    /// <param name="applications">Further places, numbered after the nodes. Isolating a node does not cut them off.</param>
    public NamespaceNetwork(int nodes, int applications = 0)
    {
        count = nodes;
        places = nodes + applications;
        try
        {
            Run("netns", "add", Hub);
            Run("-n", Hub, "link", "add", "br0", "type", "bridge");
            Run("-n", Hub, "addr", "add", "10.77.0.254/24", "dev", "br0");
            Run("-n", Hub, "link", "set", "br0", "up");
            for (var i = 0; i < places; i++) Join(i);
        }
        catch (InvalidOperationException)
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Whether this process may make one: it takes root and the tool <c>ip</c>.</summary>
    public static bool IsPossible => ForeignProgram.WhyUnusable("ip") is null;

    private string Hub => name + "h";

    public int PlaceOfApplication(int number) => count + number;

    public string AddressOf(int node) => $"10.77.0.{node + 1}";

    /// <summary>The command that runs another one where the node is.</summary>
    public IReadOnlyList<string> CommandPrefix(int node) => [ForeignProgram.PathOf("ip"), "netns", "exec", Of(node)];

    /// <summary>A command that runs where the clients are.</summary>
    public ProcessStartInfo AsClient(ProcessStartInfo start) =>
        ForeignProgram.Command("ip", ["netns", "exec", Hub, start.FileName, .. start.ArgumentList]);

    /// <summary>Nothing that the one sends reaches the other any more.</summary>
    public void Cut(int from, int to)
    {
        if (cuts.Add((from, to))) Run("-n", Of(from), "neigh", "replace", AddressOf(to), "lladdr", Nowhere, "dev", "eth0", "nud", "permanent");
    }

    /// <summary>The node and all others do not reach each other any more; clients reach all of them.</summary>
    public void Isolate(int node)
    {
        for (var other = 0; other < count; other++)
        {
            if (other == node) continue;
            Cut(node, other);
            Cut(other, node);
        }
    }

    public void HealAll()
    {
        foreach (var (from, to) in cuts) Run("-n", Of(from), "neigh", "del", AddressOf(to), "dev", "eth0");
        cuts.Clear();
    }

    /// <summary>A socket where the clients are.</summary>
    public Socket OpenSocket() => Inside(() => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));

    /// <summary>Makes something where the clients are. The sockets and threads that it creates stay there.</summary>
    public T Inside<T>(Func<T> create)
        where T : class
    {
        T? created = null;
        IOException? failure = null;

        // A thread belongs to a network, and a socket to that of the thread which made it: this one ends with the socket made.
        var thread = new Thread(() =>
        {
            try
            {
                using var place = File.OpenHandle($"/run/netns/{Hub}");
                if (SetNamespace(place.DangerousGetHandle().ToInt32(), NewNetwork) == 0)
                {
                    created = create();
                }
            }
            catch (IOException gone)
            {
                // Thrown here it would end the whole test process.
                failure = gone;
            }
        });
        thread.Start();
        thread.Join();
        return created ?? throw new InvalidOperationException($"the network namespace {Hub} cannot be entered", failure);
    }

    public void Dispose()
    {
        for (var i = 0; i < places; i++) TryRun("netns", "del", Of(i));
        TryRun("netns", "del", Hub);
    }

    private void Join(int node)
    {
        Run("netns", "add", Of(node));
        Run("-n", Of(node), "link", "add", "eth0", "type", "veth", "peer", "name", $"node{node}", "netns", Hub);
        Run("-n", Hub, "link", "set", $"node{node}", "master", "br0", "up");
        Run("-n", Of(node), "addr", "add", $"{AddressOf(node)}/24", "dev", "eth0");
        Run("-n", Of(node), "link", "set", "eth0", "up");
        Run("-n", Of(node), "link", "set", "lo", "up");
    }

    private string Of(int node) => $"{name}n{node + 1}";

    private static void Run(params string[] arguments)
    {
        if (TryRun(arguments) is { } error) throw new InvalidOperationException($"ip {string.Join(' ', arguments)}: {error}");
    }

    /// <summary>Null where it worked, else what the tool said.</summary>
    private static string? TryRun(params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(ForeignProgram.PathOf("ip"), arguments) { RedirectStandardError = true })!;
        var error = process.StandardError.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0 ? null : error.Trim();
    }

    [LibraryImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static partial int SetNamespace(int place, int kind);
}
