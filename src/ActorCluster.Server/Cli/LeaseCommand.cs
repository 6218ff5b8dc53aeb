using System.CommandLine;
using System.Globalization;
using ActorCluster.Client;
using ActorCluster.Grpc.Wire;
using ActorCluster.Server.Client;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster lease grant|list|show|keep-alive|revoke</c>.</summary>
internal static class LeaseCommand
{
    private const string Service = "/etcdserverpb.Lease";

    public static Command Create() => new("lease", "Leases: their keys are deleted when they are not renewed in time")
    {
        Grant(),
        List(),
        OnLease("show", "Prints the time that a lease has left, and its keys", ShowAsync),
        OnLease("keep-alive", "Renews a lease until Ctrl-C; exit code 1 if it is lost", KeepAliveAsync),
        OnLease("revoke", "Ends a lease and deletes its keys", RevokeAsync),
    };

    /// <exception cref="FormatException">The text is no ID.</exception>
    public static long ParseId(string text) => long.TryParse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var id)
        ? id
        : throw new FormatException($"'{text}' is no ID of a lease: give the hexadecimal number that 'lease grant' prints");

    private static Command Grant()
    {
        var seconds = new Argument<long>("seconds") { Description = "How long it lasts without a renewal" }.AtLeast(1);
        var command = new Command("grant", "Creates a lease and prints its ID") { seconds };
        command.OnCluster(CommandRun.EndpointsOption(), async (client, parsed, cancellation) =>
        {
            var request = new LeaseGrantRequest { TTL = parsed.GetValue(seconds) };
            var lease = await client.FirstAsync($"{Service}/LeaseGrant", request, LeaseGrantResponse.Parser, cancellation);
            Console.WriteLine($"{lease.ID:x16}");
            return ExitCodes.Ok;
        });
        return command;
    }

    private static Command List()
    {
        var command = new Command("list", "Prints the IDs of all leases");
        command.OnCluster(CommandRun.EndpointsOption(), async (client, _, cancellation) =>
        {
            var all = await client.FirstAsync($"{Service}/LeaseLeases", new LeaseLeasesRequest(), LeaseLeasesResponse.Parser, cancellation);
            all.Leases.ToList().ForEach(lease => Console.WriteLine($"{lease.ID:x16}"));
            return ExitCodes.Ok;
        });
        return command;
    }

    private static Command OnLease(string name, string description, Func<ClusterClient, long, CancellationToken, Task> action)
    {
        var id = new Argument<string>("id") { Description = "The lease" };
        var command = new Command(name, description) { id };
        command.OnCluster(CommandRun.EndpointsOption(), async (client, parsed, cancellation) =>
        {
            await action(client, ParseId(parsed.GetValue(id)!), cancellation);
            return ExitCodes.Ok;
        });
        return command;
    }

    private static async Task ShowAsync(ClusterClient client, long id, CancellationToken cancellation)
    {
        var request = new LeaseTimeToLiveRequest { ID = id, Keys = true };
        var lease = await client.FirstAsync($"{Service}/LeaseTimeToLive", request, LeaseTimeToLiveResponse.Parser, cancellation);
        if (lease.TTL < 0)
        {
            throw new ActorClusterException(ErrorCodes.NotFound, $"lease {id:x16} has ended, or never existed");
        }

        Console.WriteLine($"{lease.TTL} s of {lease.GrantedTTL} s left");
        lease.Keys.ToList().ForEach(key => Console.WriteLine(PlainText.OneLine(key.ToStringUtf8())));
    }

    private static async Task KeepAliveAsync(ClusterClient client, long id, CancellationToken cancellation)
    {
        using var calls = await client.AcrossNodesAsync(cancellation);
        var lease = await new LeasesClient(calls).KeepAliveAsync(id, cancellation);
        Console.WriteLine($"renewing lease {id:x16} until Ctrl-C");
        await Task.WhenAny(Task.Delay(Timeout.Infinite, lease.Lost));
        var cause = lease.LastFailure is { } failure
            ? $"no node confirmed it in time; the last failure: {failure}"
            : "it was revoked, or no node confirmed it in time";
        throw new ActorClusterException(ErrorCodes.NotFound, $"lease {id:x16} is lost: {cause}");
    }

    private static async Task RevokeAsync(ClusterClient client, long id, CancellationToken cancellation)
    {
        await client.FirstAsync($"{Service}/LeaseRevoke", new LeaseRevokeRequest { ID = id }, LeaseRevokeResponse.Parser, cancellation);
        Console.WriteLine("OK");
    }
}
