using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Kv.Wire;
using ActorCluster.Server.Client;
using ActorCluster.Server.Nodes;
using Spectre.Console;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster status</c>: where every member stands.</summary>
internal static class StatusCommand
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private sealed record Row(string Name, string Client, string Role, ulong Term, string Leader, ulong Commit, ulong Applied, long Revision, ulong Base, ulong Snapshot, string? Error)
    {
        public IReadOnlyList<string> Warnings { get; init; } = [];

        public string Release { get; init; } = "";
    }

    public static Command Create()
    {
        var output = CommandRun.OutputOption();
        var watch = new Option<bool>("--watch", "-w") { Description = "Show the overview of the page every second, until Ctrl-C" };
        var command = new Command("status", "Shows every member: role, term, leader, how far its log, its state and its snapshot go") { output, watch };
        command.OnCluster(CommandRun.EndpointsOption(), async (client, parsed, cancellation) =>
        {
            if (parsed.GetValue(watch))
            {
                using var watching = new StatusWatch(client, asJson: parsed.GetValue(output) == "json");
                return await watching.RunAsync(cancellation);
            }

            var members = await client.MembersAsync(cancellation);
            var names = members.Members.ToDictionary(member => member.ID, member => member.Name);
            var rows = await Task.WhenAll(members.Members.Select(member => RowAsync(client, member, names, cancellation)));
            if (parsed.GetValue(output) == "json")
            {
                Stdio.Out.WriteLine(JsonSerializer.Serialize(new { members = rows }, JsonSerializerOptions.Web));
            }
            else
            {
                Tables.Print(TableOf(rows));
                PrintNotes(rows);
            }

            if (rows.Length == 0)
            {
                var reasons = (await client.StatusAsync(cancellation)).Errors.Where(error => error != GrpcException.NoLeaderText);
                const string Starting = "the node knows no members yet: it reads its log, or waits to meet them";
                Stdio.Error.WriteLine(string.Join(Environment.NewLine, reasons.DefaultIfEmpty(Starting)));
            }

            return rows.Any(row => row.Leader.Length > 0) ? ExitCodes.Ok : ExitCodes.Failed;
        });
        return command;
    }

    private static async Task<Row> RowAsync(ClusterClient client, Member member, Dictionary<ulong, string> names, CancellationToken cancellation)
    {
        if (member.ClientURLs.Count == 0) return new Row(member.Name, "", "not started", 0, "", 0, 0, 0, 0, 0, "its client address is not known");
        var endpoint = member.ClientURLs[0];
        using var channel = client.ChannelTo(endpoint);
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var limit = client.AnswersWithin ?? Patience;
        patience.CancelAfter(limit);
        try
        {
            var status = await channel.CallAsync("/etcdserverpb.Maintenance/Status", new StatusRequest(), StatusResponse.Parser, patience.Token);
            if (status.Header.MemberId != member.ID && names.TryGetValue(status.Header.MemberId, out var other))
            {
                return Unreachable($"{other} answers at its address");
            }

            var role = Readiness.RoleOf(status);
            return new Row(
                member.Name, endpoint, role, status.RaftTerm, names.GetValueOrDefault(status.Leader, ""),
                status.RaftIndex, status.RaftAppliedIndex, status.Header.Revision, status.LogBase, status.Snapshot, null)
            { Warnings = [.. status.Errors.Where(error => error != GrpcException.NoLeaderText)], Release = status.Release };
        }
        catch (GrpcException e) when (e.Code != GrpcStatusCode.DeadlineExceeded)
        {
            return Unreachable(e.Message);
        }
        catch (Exception e) when (e is OperationCanceledException or GrpcException && !cancellation.IsCancellationRequested)
        {
            return Unreachable($"no answer within {limit.TotalSeconds} s (--timeout)");
        }

        Row Unreachable(string cause) => new(member.Name, endpoint, "unreachable", 0, "", 0, 0, 0, 0, 0, cause);
    }

    private static void PrintNotes(Row[] rows)
    {
        if (Releases.Difference(rows.Where(row => row.Error is null).Select(row => (row.Name, row.Release))) is { } difference)
        {
            Stdio.Out.WriteLine(difference);
        }

        foreach (var row in rows.Where(row => row.Role == "unreachable"))
        {
            Stdio.Out.WriteLine($"{row.Name} is not reached: {PlainText.OneLine(row.Error!)}");
        }

        if (rows.Any(row => row.Role == "leader"))
        {
            foreach (var row in rows.Where(row => row is { Error: null, Leader: "" }))
            {
                Stdio.Out.WriteLine($"{row.Name} does not hear the leader: if that lasts, look at the logs of both");
            }
        }

        if (rows.All(row => row.Leader.Length == 0) && 2 * rows.Count(row => row.Role == "unreachable") >= Math.Max(1, rows.Length))
        {
            Stdio.Out.WriteLine("A leader needs a majority: start the missing members. If their data is lost for good, make a backup of a "
                + "member that is left: 'actorcluster snapshot save --local' while it runs, or 'snapshot salvage' once it is stopped.");
        }

        foreach (var names in from row in rows from warning in row.Warnings group row.Name by warning)
        {
            Stdio.Out.WriteLine($"{string.Join(", ", names)} {(names.Count() == 1 ? "warns" : "warn")}: {names.Key}");
        }
    }

    private static Table TableOf(IEnumerable<Row> rows)
    {
        var table = Tables.Of("name", "client", "role", "term", "leader", "commit", "applied", "revision", "base", "snapshot");
        foreach (var row in rows)
        {
            string[] figures = row.Error is null
                ? [$"{row.Term}", row.Leader, $"{row.Commit}", $"{row.Applied}", $"{row.Revision}", $"{row.Base}", $"{row.Snapshot}"]
                : ["-", "-", "-", "-", "-", "-", "-"];
            table.AddRow([Markup.Escape(row.Name), Markup.Escape(row.Client), row.Role, .. figures]);
        }

        return table;
    }
}
