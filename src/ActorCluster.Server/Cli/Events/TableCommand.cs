using System.CommandLine;
using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Events;

/// <summary><c>actorcluster table</c>: the tables and projections of applications.</summary>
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
            var tables = await FindAsync(client, parsed.GetValue(Name)!, stop);
            return new(tables is [var only] ? only : tables, () => tables.ForEach(PrintWhole));
        }),
        Changing(new("rebuild", "Asks the application to build all rows again. A projection is emptied first"), TableRequest.Rebuild),
        Changing(new("retry", "Asks the application to retry the parked streams now"), TableRequest.Retry),
        Changing(new("forget", "Drops the last report and the waiting requests of a table"), request: null),
    }.WithReasons("rebuild", "retry", "forget");

    /// <param name="list">The tables.</param>
    /// <param name="withProblems">False if the members' warnings have named them.</param>
    public static void Print(TableList list, bool withProblems)
    {
        var hasLocal = list.Tables.Any(table => table.Instance is not null);
        string[] columns = ["table", "topic", "state", "position", "lag", "parked", "reported"];
        Tables.Print(hasLocal ? [.. columns, "instance"] : columns, list.Tables, table =>
        {
            string[] cells =
            [
                PlainText.OneLine(table.Name), table.Topic, StateOf(table), $"{table.Position}", $"{table.Lag}", $"{table.Parked}",
                $"{AgeOf(table)} ago",
            ];
            return hasLocal ? [.. cells, PlainText.OneLine(table.Instance ?? "-")] : cells;
        });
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

    /// <returns>The reports of one table or projection: one for each of its topics, and for each instance with a local copy.</returns>
    private static async Task<List<TableReply>> FindAsync(ClusterCalls client, string name, CancellationToken stop)
    {
        var all = (await ListAsync(client, stop)).Tables;
        var found = all.Where(table => table.Name == name || table.Id == name || IsPartOf(table, name)).ToList();
        if (found is [])
        {
            throw new ActorClusterException(ErrorCodes.NotFound, $"no application has reported a table '{name}': see 'table list'");
        }

        var hasOneOfEach = found.DistinctBy(table => (table.Name, table.Instance)).Count() == found.Count;
        var isOfOneContext = found.DistinctBy(table => (table.Context, IsLocal: table.Instance is not null)).Count() == 1;
        if (!hasOneOfEach || !isOfOneContext)
        {
            throw new FormatException($"several tables have the name '{name}': give the ID {string.Join(" or ", found.Select(Identify))}");
        }

        return found;

        static string Identify(TableReply table) => $"{table.Id} ({PlainText.OneLine(table.Context)}, {table.State})";
    }

    /// <summary>A projection of several topics reports each one, under a name such as <c>sales:orders</c>.</summary>
    private static bool IsPartOf(TableReply table, string projection) =>
        table.Kind == "projection" && table.Name == $"{projection}:{table.Topic}";

    private static Command Changing(Command command, TableRequest? request)
    {
        command.Arguments.Add(Name);
        return command.Printing(async (client, parsed, stop) =>
        {
            var name = parsed.GetValue(Name)!;
            var parts = (await FindAsync(client, name, stop)).DistinctBy(each => each.Name).ToList();

            // The rebuild of any one topic covers the whole projection, but each has its own report to forget.
            foreach (var further in request is null ? parts[1..] : [])
            {
                await client.WithRetries().SendAsync(CallFor(further), Repetition.OnlyIfNotDone, stop);
            }

            var table = parts[0];
            var reply = await client.WithRetries().SendAsync(CallFor(table), Repetition.OnlyIfNotDone, stop);
            var outcome = request is null ? "is forgotten until its application reports again"
                : table.State == Json.WordOf(TableState.Silent) ? $"is silent: the {command.Name} begins when its application is back"
                : $"has a {command.Name} requested: 'actorcluster table list' shows the progress";
            return Printout.OfChange(reply, $"{(table.Id == name ? table.Name : name)} {outcome}");

            // The audit trail records the route, so that has the table's name unless the operator has given an ID.
            ApiRequest CallFor(TableReply part)
            {
                var path = $"{TopicsClient.PathOf(part.Topic)}/tables/{ApiRequest.Escape("table", part.Id == name ? name : part.Name)}";
                return request is null ? new(HttpMethod.Delete, path) : new(HttpMethod.Post, $"{path}/{command.Name}");
            }
        });
    }

    private static void PrintWhole(TableReply table)
    {
        var place = table.Instance is null ? table.Context : $"{table.Context} in instance {table.Instance}";
        PrintLines(
        [
            $"{table.Kind} {table.Name} of {place}, ID {table.Id}: {StateOf(table)}, reported {AgeOf(table)} ago",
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
