using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Health;
using ActorCluster.Runtime;
using ActorCluster.Server.Cli.Events;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Administration;

/// <summary><c>actorcluster status</c>: where every member stands.</summary>
internal static class StatusCommand
{
    private static readonly string[] Columns =
        ["name", "client", "role", "term", "leader", "commit", "applied", "revision", "base", "snapshot", "release"];

    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(5);

    public static Command Create()
    {
        var output = CommandRun.OutputOption();
        var watch = new Option<bool>("--watch", "-w") { Description = "Show the dashboard's overview every second, until Ctrl-C" };
        var command = new Command("status", "Shows each member's role, term, leader and log positions") { output, watch };
        return command.OnCluster(async (client, parsed, cancellation) =>
        {
            if (parsed.GetValue(watch))
            {
                return await new StatusWatch(client, asJson: parsed.GetValue(output) == "json").RunAsync(cancellation);
            }

            var members = new MembersClient(client);
            ClusterMemberStatus[] rows = [.. (await members.GetStatusAsync(cancellation)).Select(WithAdvice)];
            var hasLeader = rows.Any(row => row.Leader.Length > 0);
            var (services, servicesProblem) = hasLeader ? await TryGetAsync<ServiceList>(client, ServiceList.Path, cancellation) : default;
            var (tables, tablesProblem) = hasLeader ? await TryGetAsync<TableList>(client, TableList.Path, cancellation) : default;
            var (format, _) = hasLeader ? await TryGetAsync<FormatStatus>(client.InSpace(null), FormatStatus.Path, cancellation) : default;
            if (parsed.GetValue(output) == "json")
            {
                var status = new { members = rows.Select(JsonOf), services = services?.Services, tables = tables?.Tables, format };
                Stdio.Out.WriteLine(JsonSerializer.Serialize(status, JsonSerializerOptions.Web));
            }
            else
            {
                Tables.Print(Columns, rows, CellsOf);
                PrintNotes(rows);
                if (format is not null)
                {
                    Stdio.Out.WriteLine(PlainText.OneLine(format.Describe()));
                }

                if (client.Space is not (null or "default"))
                {
                    Stdio.Out.WriteLine($"These figures are the default space's. For {client.Space}, add --watch, or run 'space list'.");
                }

                if (services is { Services.Count: > 0 })
                {
                    ServiceCommand.Print(services, shown: rows.SelectMany(row => row.Warnings));
                }
                else if (servicesProblem is not null)
                {
                    Stdio.Out.WriteLine($"The services are not shown: {PlainText.OneLine(servicesProblem)}");
                }

                if (tables is { Tables.Count: > 0 } or { SpacesWithProblems.Count: > 0 })
                {
                    TableCommand.Print(tables, withProblems: client.Space is not (null or "default"));
                }
                else if (tablesProblem is not null)
                {
                    Stdio.Out.WriteLine($"The applications' tables are not shown: {PlainText.OneLine(tablesProblem)}");
                }
            }

            if (rows.Length == 0)
            {
                var reasons = (await members.NodeStatusAsync(cancellation)).Warnings;
                const string Starting = "the node knows no members yet: it reads its log, or waits to meet them";
                Stdio.Error.WriteLine(string.Join(Environment.NewLine, reasons.DefaultIfEmpty(Starting)));
            }

            return hasLeader ? ExitCodes.Ok : ExitCodes.Failed;
        });
    }

    /// <summary>The status must also work without the lists of applications.</summary>
    /// <returns>No list if the space is missing, or the user may not enter it. Any other failure is the problem.</returns>
    private static async Task<(T? List, string? Problem)> TryGetAsync<T>(ClusterCalls client, string path, CancellationToken stop)
        where T : class
    {
        try
        {
            return ((await client.WithTimeout(client.Timeout ?? ListTimeout).GetAsync(path, stop)).Read<T>(), null);
        }
        catch (ActorClusterException cause)
        {
            return (null, cause.Code is ErrorCodes.NotFound or ErrorCodes.PermissionDenied ? null : cause.Message);
        }
    }

    private static ClusterMemberStatus WithAdvice(ClusterMemberStatus row) =>
        row.Error?.StartsWith("no answer within", StringComparison.Ordinal) == true ? row with { Error = $"{row.Error} (--timeout)" } : row;

    private static string RoleOf(ClusterMemberStatus row) =>
        row.Role == MemberStanding.NotStarted ? "not started" : row.Role.ToString().ToLowerInvariant();

    private static JsonNode JsonOf(ClusterMemberStatus row)
    {
        var json = JsonSerializer.SerializeToNode(row, JsonSerializerOptions.Web)!;
        json["role"] = RoleOf(row);
        return json;
    }

    private static void PrintNotes(ClusterMemberStatus[] rows)
    {
        if (Releases.Difference(rows.Where(row => row.Error is null).Select(row => (row.Name, row.Release))) is { } difference)
        {
            Stdio.Out.WriteLine(difference);
        }

        foreach (var row in rows.Where(row => row.Role == MemberStanding.Unreachable))
        {
            Stdio.Out.WriteLine($"{row.Name} is not reached: {PlainText.OneLine(row.Error!)}");
        }

        if (rows.Any(row => row.Role == MemberStanding.Leader))
        {
            foreach (var row in rows.Where(row => row is { Error: null, Leader: "" }))
            {
                Stdio.Out.WriteLine($"{row.Name} does not hear the leader: if that lasts, look at the logs of both");
            }
        }

        if (rows.All(row => row.Leader.Length == 0)
            && 2 * rows.Count(row => row.Role == MemberStanding.Unreachable) >= Math.Max(1, rows.Length))
        {
            Stdio.Out.WriteLine("A leader needs a majority: start the missing members. If their data is lost for good, make a backup of a "
                + "member that is left: 'actorcluster snapshot save --local' while it runs, or 'snapshot salvage' once it is stopped.");
        }

        // Members count at different moments, so the first one with a warning gives its numbers.
        var ofSilent = rows.Where(row => row.Role == MemberStanding.Unreachable).Select(row => MemberSurvey.WarningOfMissing(row.Name));
        var warnings = from row in rows
                       from text in row.Warnings.Except(ofSilent)
                       group (row.Name, Text: text) by LastingWarnings.KeyOf(text);
        foreach (var same in warnings)
        {
            var names = same.Select(each => each.Name).Distinct().ToList();
            foreach (var (_, text) in same.Where(each => each.Name == names[0]))
            {
                Stdio.Out.WriteLine($"{string.Join(", ", names)} {(names.Count == 1 ? "warns" : "warn")}: {text}");
            }
        }
    }

    private static string[] CellsOf(ClusterMemberStatus row)
    {
        string[] figures = row.Error is null
            ? [$"{row.Term}", row.Leader, $"{row.Commit}", $"{row.Applied}", $"{row.Revision}", $"{row.Base}", $"{row.Snapshot}"]
            : ["-", "-", "-", "-", "-", "-", "-"];
        return [row.Name, row.Client, RoleOf(row), .. figures, row.Release is "" ? "-" : row.Release];
    }
}
