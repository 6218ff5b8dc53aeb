using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Cli.Arguments;
using ActorCluster.Server.Cli.Events;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Administration;

/// <summary><c>actorcluster space create|list|update|delete|pause|resume|restore|rebuild</c>.</summary>
internal static class SpaceCommand
{
    private static readonly Argument<string> Name = new("name") { Description = "The space" };

    public static Command Create() => new("space", "Creates, shows and recovers spaces: further logs, each on some of the nodes")
    {
        New(),
        new Command("list", "Shows the spaces, their replicas and the load of each node")
            .Calling((cluster, _) => cluster.Spaces.ListAsync(), Print),
        Update(),
        new Command("delete", "Deletes a space with all its data and permissions") { Name, Confirmation.Yes }.Printing(DeleteAsync),
        PauseCommands.PauseSpace(),
        PauseCommands.ResumeSpace(),
        SpaceRecoveryCommands.Restore(),
        SpaceRecoveryCommands.Rebuild(),
    };

    private static async Task<Printout> DeleteAsync(ClusterCalls client, ParseResult parsed, CancellationToken cancellation)
    {
        var name = parsed.GetValue(Name)!;
        var spaces = new SpacesClient(client);
        if (Confirmation.IsNeeded(parsed))
        {
            Confirmation.Require(name, $"This deletes space {name} with all its data.", await DescribeRolesAsync());
        }

        var deleted = await spaces.DeleteInDetailAsync(name, isDryRun: false, cancellation);
        if (deleted.Warning is { } warning)
        {
            await Stdio.Error.WriteLineAsync(PlainText.OneLine($"warning: {warning}"));
        }

        if (deleted is { Roles: [_, ..] revoked })
        {
            await Stdio.Error.WriteLineAsync(PlainText.OneLine($"these roles have lost their access to it: {string.Join(", ", revoked)}"));
        }

        return Printout.Done($"space {name} deleted");

        async Task<string> DescribeRolesAsync()
        {
            return await spaces.DeleteInDetailAsync(name, isDryRun: true, cancellation) is { Roles: [_, ..] roles }
                ? $"These roles lose their access to it: {string.Join(", ", roles)}"
                : "No role has permissions for it alone.";
        }
    }

    private static Command New()
    {
        var replicas = new Option<int>("--replicas") { Description = "How many nodes hold it: 3 or 5", DefaultValueFactory = _ => 3 };
        var quota = EventOptions.Text("--quota", "The limit of all its data, like 10GiB");
        var command = new Command("create", "Creates a space, and waits until it serves")
        {
            Name, replicas, quota, RateOptions.Writes, RateOptions.Bytes,
        };
        return command.Printing(async (client, parsed, cancellation) =>
        {
            var rate = RateOptions.LimitIn(parsed);
            var body = new NewSpaceBody(parsed.GetValue(replicas), parsed.Size(quota) ?? 0, rate?.WritesPerSecond, rate?.BytesPerSecond);
            var space = await new SpacesClient(client).CreateAsync(parsed.GetValue(Name)!, body, cancellation);
            return new Printout(new { space.Name, space.Nodes }, $"space {space.Name} is on {string.Join(", ", space.Nodes)}");
        });
    }

    private static Command Update()
    {
        var quota = EventOptions.Text("--quota", "The limit of all its data, like 10GiB; 0 for none");
        var command = new Command("update", "Changes a space's quota or rate limit") { Name, quota, RateOptions.Writes, RateOptions.Bytes };
        return command.Printing(async (client, parsed, cancellation) =>
        {
            var spaces = new SpacesClient(client);
            var quotaBytes = parsed.Size(quota);
            var rate = RateOptions.LimitIn(parsed);
            if (quotaBytes is null && rate is null)
            {
                throw new FormatException("give at least one of --quota, --writes-per-second and --bytes-per-second");
            }

            if (rate is not null)
            {
                await spaces.SetRateLimitAsync(parsed.GetValue(Name)!, rate, cancellation);
            }

            if (quotaBytes is { } bytes)
            {
                await spaces.SetQuotaAsync(parsed.GetValue(Name)!, bytes, cancellation);
            }

            return Printout.Done($"space {parsed.GetValue(Name)} updated");
        });
    }

    private static string RateOf(SpaceReply space) => (space.WritesPerSecond, space.BytesPerSecond) switch
    {
        (0, 0) => "-",
        (var writes, 0) => $"{writes} writes/s",
        (0, var bytes) => $"{SizeText.Of(bytes)}/s",
        var (writes, bytes) => $"{writes} writes/s, {SizeText.Of(bytes)}/s",
    };

    private static void Print(JsonElement json)
    {
        var (spaces, nodes) = json.Read<SpaceList>();
        if (spaces.Count == 0)
        {
            Stdio.Out.WriteLine("there is only the default space");
            return;
        }

        Tables.Print(["space", "state", "leader", "nodes", "size", "quota", "rate limit"], spaces, space =>
        {
            var replicas = string.Join(", ", space.Replicas.Select(replica => Shown(replica, space)));
            var (size, quota) = (space.Bytes is { } bytes ? $"{bytes}" : "-", space.QuotaBytes > 0 ? SizeText.Of(space.QuotaBytes) : "-");
            var state = space.State + (space.IsPaused ? ", paused" : "");
            return [space.Name, state, space.Leader ?? "-", replicas, size, quota, RateOf(space)];
        });
        Tables.Print(["node", "zone", "state", "replicas", "leaders"], nodes, node =>
        {
            var state = (node.IsUp ? "up" : "down") + (node.IsDraining ? ", draining" : "");
            return [node.Name, node.Zone, state, $"{node.Replicas}", $"{node.Leaders}"];
        });
        foreach (var (space, warning) in spaces.SelectMany(space => space.Warnings, (space, warning) => (space.Name, warning)))
        {
            Stdio.Out.WriteLine($"{space} at {PlainText.OneLine(warning)}");
        }
    }

    private static string Shown(ReplicaReply replica, SpaceReply space) => replica switch
    {
        { IsLeaving: true } => $"{replica.Node} (leaving)",
        { Role: "learner" or "recovering" } =>
            $"{replica.Node} (at entry {replica.Applied} of {space.Replicas.Max(each => each.Applied)})",
        { Role: "down" or "failed" } => $"{replica.Node} ({replica.Role})",
        _ => replica.Node,
    };
}
