using System.CommandLine;
using System.Globalization;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Grpc.Wire;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Keys;

/// <summary><c>actorcluster lease grant|list|show|keep-alive|revoke</c>.</summary>
internal static class LeaseCommand
{
    private static readonly Argument<string> Id = new("id") { Description = "The lease" };

    public static Command Create() => new("lease", "Leases: their keys are deleted when they are not renewed in time")
    {
        Grant(),
        new Command("list", "Prints the IDs of all leases").Printing(ListAsync),
        new Command("show", "Prints the time that a lease has left, and its keys") { Id }.Printing(ShowAsync),
        new Command("keep-alive", "Renews a lease until Ctrl-C; exit code 1 if it is lost") { Id }.OnCluster(KeepAliveAsync),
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
            try
            {
                // Not disposed: that would revoke it.
                var lease = await new LeasesClient(client).GrantAsync(parsed.GetValue(time), keepAlive: false, cancellation);
                var id = $"{lease.Id:x16}";
                return new Printout(new { id, grantedSeconds = (long)lease.TimeToLive.TotalSeconds }, id);
            }
            catch (ActorClusterException tooLong) when (tooLong.Code == ErrorCodes.Invalid)
            {
                // etcd calls this out of range and not invalid, so its exit code is 1.
                throw new ActorClusterException(ErrorCodes.Conflict, tooLong.Message);
            }
        });
    }

    private static async Task<Printout> ListAsync(ClusterCalls client, ParseResult parsed, CancellationToken cancellation) =>
        Printout.OfList("leases", (await new LeasesClient(client).ListAsync(cancellation)).Select(id => $"{id:x16}"));

    private static async Task<Printout> ShowAsync(ClusterCalls client, ParseResult parsed, CancellationToken cancellation)
    {
        var id = ParseId(parsed.GetValue(Id)!);
        var lease = await new LeasesClient(client).GetAsync(id, cancellation)
            ?? throw new ActorClusterException(ErrorCodes.NotFound, $"lease {id:x16} has ended, or never existed");
        var (grantedSeconds, secondsLeft) = ((long)lease.TimeToLive.TotalSeconds, (long)lease.Remaining.TotalSeconds);
        var keys = lease.Keys.Select(key => key.ToString());
        return new Printout(
            new { id = $"{id:x16}", grantedSeconds, secondsLeft, keys }, keys.Prepend($"{secondsLeft} s of {grantedSeconds} s left"));
    }

    private static async Task<int> KeepAliveAsync(ClusterCalls client, ParseResult parsed, CancellationToken cancellation)
    {
        var id = ParseId(parsed.GetValue(Id)!);
        var calls = client.WithRetries();
        var lease = await new LeasesClient(calls).KeepAliveAsync(id, cancellation);
        Stdio.Out.WriteLine($"renewing lease {id:x16} until Ctrl-C");
        await Task.WhenAny(Task.Delay(Timeout.Infinite, lease.Lost));
        var cause = lease.LastFailure is { } failure
            ? $"no node confirmed it in time; the last failure: {failure}"
            : "it was revoked, or no node confirmed it in time";
        throw new ActorClusterException(ErrorCodes.NotFound, $"lease {id:x16} is lost: {cause}");
    }

    private static async Task<Printout> RevokeAsync(ClusterCalls client, ParseResult parsed, CancellationToken cancellation)
    {
        // Unlike the typed API, this command fails if the lease has ended.
        var request = new LeaseRevokeRequest { ID = ParseId(parsed.GetValue(Id)!) };
        await client.CallAsync(
            "/etcdserverpb.Lease/LeaseRevoke", request, LeaseRevokeResponse.Parser, Repetition.OnlyIfNotDone, cancellation);
        return Printout.Done("OK");
    }
}
