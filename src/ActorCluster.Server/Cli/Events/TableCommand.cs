using System.CommandLine;
using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Events;

/// <summary><c>actorcluster table</c>: the tables and projections that applications keep in their own databases.</summary>
internal static class TableCommand
{
    private static readonly Argument<string> Name = new("name") { Description = "The table or projection, or its ID" };

    public static Command Create() => new Command("table", "Shows and rebuilds the tables and projections of applications")
    {
        new Command("list", "Shows each table's state, lag and parked streams").Printing(async (client, _, stop) =>
        {
            var list = await ListAsync(client, stop);
            return new(list, () => Print(list, withProblems: true));
        }),
        new Command("show", "Shows one table with its parked streams") { Name }.Printing(async (client, parsed, stop) =>
        {
            var (table, _) = await FindAsync(client, parsed.GetValue(Name)!, stop);
            return new(table, () => PrintWhole(table));
        }),
        Changing(new("rebuild", "Asks the application to build all rows again. A projection is emptied first"), TableRequest.Rebuild),
        Changing(new("retry", "Asks the application to retry the parked streams now"), TableRequest.Retry),
        Changing(new("forget", "Drops the last report and the waiting requests of a table"), request: null),
    }.WithReasons("rebuild", "retry", "forget");

    /// <param name="list">The tables.</param>
    /// <param name="withProblems">False if the members' warnings have named them.</param>
    public static void Print(TableList list, bool withProblems)
    {
        Tables.Print(["table", "topic", "state", "position", "lag", "parked", "reported"], list.Tables, table =>
        [
            PlainText.OneLine(table.Name), table.Topic, StateOf(table), $"{table.Position}", $"{table.Lag}", $"{table.Parked}",
            $"{AgeOf(table)} ago",
        ]);
        if (!withProblems)
        {
            return;
        }

        var notes = list.Tables.SelectMany(table => NotesOf(table).Concat(table.Parked == 0 ? [] : [AdviceOnParked(table)]));
        PrintLines(notes);
        PrintLines(list.SpacesWithProblems.Select(space => $"tables need attention: see 'actorcluster table list --space {space}'"));
    }

    private static async Task<TableList> ListAsync(ClusterCalls client, CancellationToken stop) =>
        (await client.GetAsync(TableList.Path, stop)).Read<TableList>();

    /// <returns>The table and its route. The route has its name if that is unique, because the audit trail records the route.</returns>
    private static async Task<(TableReply Table, string Path)> FindAsync(ClusterCalls client, string name, CancellationToken stop)
    {
        var found = (await ListAsync(client, stop)).Tables.Where(table => table.Name == name || table.Id == name).ToList();
        return found switch
        {
            [var only] => (only, $"{TopicsClient.PathOf(only.Topic)}/tables/{ApiRequest.Escape("table", name)}"),
            [] => throw new ActorClusterException(ErrorCodes.NotFound, $"no application has reported a table '{name}': see 'table list'"),
            _ => throw new FormatException(
                $"several tables have the name '{name}': give the ID {string.Join(" or ", found.Select(Identify))}"),
        };

        static string Identify(TableReply table) => $"{table.Id} ({PlainText.OneLine(table.Context)}, {table.State})";
    }

    private static Command Changing(Command command, TableRequest? request)
    {
        command.Arguments.Add(Name);
        return command.Printing(async (client, parsed, stop) =>
        {
            var (table, path) = await FindAsync(client, parsed.GetValue(Name)!, stop);
            var call = request is null ? new ApiRequest(HttpMethod.Delete, path) : new(HttpMethod.Post, $"{path}/{command.Name}");
            var reply = await client.WithRetries().SendAsync(call, Repetition.OnlyIfNotDone, stop);
            var outcome = request is null ? "is forgotten until its application reports again"
                : table.State == Json.WordOf(TableState.Silent) ? $"is silent: the {command.Name} begins when its application is back"
                : $"has a {command.Name} requested: 'actorcluster table list' shows the progress";
            return Printout.OfChange(reply, $"{table.Name} {outcome}");
        });
    }

    private static void PrintWhole(TableReply table)
    {
        PrintLines(
        [
            $"{table.Kind} {table.Name} of {table.Context}, ID {table.Id}: {StateOf(table)}, reported {AgeOf(table)} ago",
            $"topic {table.Topic}, position {table.Position}, lag {table.Lag}, parked {table.Parked}",
            .. NotesOf(table),
        ]);
        if (table.ParkedStreams.Count > 0)
        {
            Tables.Print(
                ["parked stream", "error"], table.ParkedStreams,
                stream => [PlainText.OneLine(stream.Key), PlainText.OneLine(stream.Error ?? "only an administrator sees it")],
                wrapsLast: true);
        }
    }

    private static void PrintLines(IEnumerable<string> lines) => lines.Select(PlainText.OneLine).ToList().ForEach(Stdio.Out.WriteLine);

    private static IEnumerable<string> NotesOf(TableReply table)
    {
        if (table.State == Json.WordOf(TableState.Silent))
        {
            yield return $"{table.Name} is silent: its application has stopped, or cannot reach the cluster";
        }

        if (table.State == Json.WordOf(TableState.Failing))
        {
            yield return $"{table.Name} is failing: {table.Error ?? "only an administrator sees why"}";
        }

        foreach (var request in table.Requests)
        {
            yield return $"{table.Name} has a {request} requested, which waits for its application";
        }
    }

    private static string AdviceOnParked(TableReply table) =>
        $"{table.Name} has {PlainText.Count(table.Parked, "parked stream", "parked streams")}: see 'actorcluster table show'";

    private static string StateOf(TableReply table) =>
        table.Progress is { } share ? $"{table.State} {(int)(100 * share)}%" : table.State;

    private static string AgeOf(TableReply table) => TimeSpan.FromMilliseconds(table.ReportAgeMs) switch
    {
        { TotalMinutes: < 2 } age => $"{(int)age.TotalSeconds} s",
        { TotalHours: < 2 } age => $"{(int)age.TotalMinutes} min",
        var age => $"{(int)age.TotalHours} h",
    };
}
