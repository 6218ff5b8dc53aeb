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

    private static readonly Argument<string> Id = new("id") { Description = "The lease" };

    public static Command Create() => new("lease", "Leases: their keys are deleted when they are not renewed in time")
    {
        Grant(),
        new Command("list", "Prints the IDs of all leases").Printing(ListAsync),
        new Command("show", "Prints the time that a lease has left, and its keys") { Id }.Printing(ShowAsync),
        KeepAlive(),
        new Command("revoke", "Ends a lease and deletes its keys") { Id }.Printing(RevokeAsync),
    };

    /// <exception cref="FormatException">The text is no ID.</exception>
    public static long ParseId(string text) => long.TryParse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var id)
        ? id
        : throw new FormatException($"'{text}' is no ID of a lease: give the hexadecimal number that 'lease grant' prints");

    private static Command Grant()
    {
        var time = new Argument<TimeSpan>("seconds")
        {
            Description = "How long it lasts without a renewal: seconds, or a time like 5m",
            CustomParser = NumberOptions.Seconds("seconds", "1s"),
        };
        return new Command("grant", "Creates a lease and prints its ID") { time }.Printing(async (client, parsed, cancellation) =>
        {
            var request = new LeaseGrantRequest { TTL = (long)Math.Ceiling(parsed.GetValue(time).TotalSeconds) };
            var lease = await client.FirstAsync($"{Service}/LeaseGrant", request, LeaseGrantResponse.Parser, cancellation);
            return new Printout(new { id = $"{lease.ID:x16}", grantedSeconds = lease.TTL }, $"{lease.ID:x16}");
        });
    }

    private static async Task<Printout> ListAsync(ClusterClient client, ParseResult parsed, CancellationToken cancellation)
    {
        var all = await client.FirstAsync($"{Service}/LeaseLeases", new LeaseLeasesRequest(), LeaseLeasesResponse.Parser, cancellation);
        var leases = all.Leases.Select(lease => $"{lease.ID:x16}");
        return new Printout(new { leases }, leases);
    }

    private static async Task<Printout> ShowAsync(ClusterClient client, ParseResult parsed, CancellationToken cancellation)
    {
        var request = new LeaseTimeToLiveRequest { ID = ParseId(parsed.GetValue(Id)!), Keys = true };
        var lease = await client.FirstAsync($"{Service}/LeaseTimeToLive", request, LeaseTimeToLiveResponse.Parser, cancellation);
        if (lease.TTL < 0)
        {
            throw new ActorClusterException(ErrorCodes.NotFound, $"lease {request.ID:x16} has ended, or never existed");
        }

        var keys = lease.Keys.Select(key => key.ToStringUtf8());
        return new Printout(
            new { id = $"{request.ID:x16}", grantedSeconds = lease.GrantedTTL, secondsLeft = lease.TTL, keys },
            keys.Prepend($"{lease.TTL} s of {lease.GrantedTTL} s left"));
    }

    private static Command KeepAlive()
    {
        var command = new Command("keep-alive", "Renews a lease until Ctrl-C; exit code 1 if it is lost") { Id };
        command.OnCluster(CommandRun.EndpointsOption(), KeepAliveAsync);
        return command;
    }

    private static async Task<int> KeepAliveAsync(ClusterClient client, ParseResult parsed, CancellationToken cancellation)
    {
        var id = ParseId(parsed.GetValue(Id)!);
        using var calls = await client.AcrossNodesAsync(cancellation);
        var lease = await new LeasesClient(calls).KeepAliveAsync(id, cancellation);
        Stdio.Out.WriteLine($"renewing lease {id:x16} until Ctrl-C");
        await Task.WhenAny(Task.Delay(Timeout.Infinite, lease.Lost));
        var cause = lease.LastFailure is { } failure
            ? $"no node confirmed it in time; the last failure: {failure}"
            : "it was revoked, or no node confirmed it in time";
        throw new ActorClusterException(ErrorCodes.NotFound, $"lease {id:x16} is lost: {cause}");
    }

    private static async Task<Printout> RevokeAsync(ClusterClient client, ParseResult parsed, CancellationToken cancellation)
    {
        var request = new LeaseRevokeRequest { ID = ParseId(parsed.GetValue(Id)!) };
        await client.FirstAsync($"{Service}/LeaseRevoke", request, LeaseRevokeResponse.Parser, cancellation);
        return Printout.Done("OK");
    }
}
