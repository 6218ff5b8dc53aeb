using ActorCluster.Client.Messages;
using ActorCluster.Telemetry;
using static ActorCluster.Telemetry.Metric;

namespace ActorCluster.AppTables;

/// <summary>The metrics of applications' tables, and their warnings. Only root's warnings have an error's text.</summary>
internal static class TableMonitoring
{
    private const int MaxSpacesNamed = 20;
    private const int ShownIdLength = 8;

    private static readonly string[] Labels = ["table", "id", "topic", "space"];

    public static IEnumerable<Metric> Metrics(Func<List<KnownTable>> tables)
    {
        return
        [
            Gauges("table.state", null, "1 for the state of an application's table: following, checking, failing, idle or silent.",
                () => tables().Select(table => new Sample(1, [.. TagsOf(table), new("state", Words.Of(table.State))])),
                [.. Labels, "state"]),
            Gauges("table.lag", "{event}", "Events that a table had not stored at its last report; absent while it is silent.",
                () => OfFresh(table => table.Lag), Labels),
            Gauges("table.parked_streams", "{stream}", "Streams whose rows cannot be written; absent while the table is silent.",
                () => OfFresh(table => table.Parked), Labels),
            Gauges("table.check_progress", null, "The finished share of a table's running check or rebuild, from 0 to 1.",
                () => OfFresh(table => table.Report.Progress), Labels),
            Gauges("table.report_age", "s", "The time since a table's application has reported.",
                () => tables().Select(table => new Sample(table.Age.TotalSeconds, TagsOf(table))), Labels),
        ];

        IEnumerable<Sample> OfFresh(Func<KnownTable, double?> read) =>
            from table in tables()
            let value = table.State == TableState.Silent ? null : read(table)
            where value is not null
            select new Sample(value.Value, TagsOf(table));
    }

    public static IEnumerable<KnownTable> ShownTo(Viewer viewer, IEnumerable<KnownTable> tables) =>
        tables.Where(table => viewer.MayRead($"+topics/{table.Topic}"));

    public static IEnumerable<Concern> Concerns(IEnumerable<KnownTable> tables) => Concern.FirstFew(
        tables.Where(table => table.NeedsAttention).Select(ConcernOf),
        more => new($"{PlainText.Count(more, "more table needs", "more tables need")} attention", "tables"));

    /// <summary>One warning for the tables of all named spaces.</summary>
    public static IEnumerable<Concern> ConcernOfSpaces(IEnumerable<KnownTable> tables)
    {
        var troubled = tables.Where(table => table.NeedsAttention && table.Space.Name is not null).ToList();
        if (troubled.Count > 0)
        {
            yield return new("Tables need attention in named spaces: see 'actorcluster table list' as root", "spaces")
            {
                Kind = KindOf(troubled.MaxBy(table => table.IsStanding)!),
                Detailed = $"Tables need attention in these spaces: {string.Join(", ", SpacesOf(troubled))}",
            };
        }
    }

    /// <summary>The first named spaces with a table that needs attention. Only root sees all spaces.</summary>
    public static List<string> SpacesWithProblems(TableBoard board, TableSpace asking, Viewer viewer)
    {
        List<KnownTable> tables = asking == TableSpace.Default && viewer.Grants is null or { IsRoot: true } ? board.All : [];
        return SpacesOf(tables.Where(table => table.NeedsAttention));
    }

    private static List<string> SpacesOf(IEnumerable<KnownTable> tables) =>
        [.. tables.Select(table => table.Space.Name).OfType<string>().Distinct().Order(StringComparer.Ordinal).Take(MaxSpacesNamed)];

    private static string KindOf(KnownTable table) => table.IsStanding ? "table" : "rows";

    private static Concern ConcernOf(KnownTable table) => new(TextOf(table), "tables")
    {
        Kind = KindOf(table),
        Detailed = table is { State: TableState.Failing, Report.Error: { } error } ? $"{TextOf(table)}: {PlainText.OneLine(error)}" : null,
    };

    private static string TextOf(KnownTable table)
    {
        var subject = $"{(table.Report.IsProjection ? "Projection" : "Table")} {table.Report.Name}";
        return table.State switch
        {
            TableState.Silent => $"{subject} is silent: its application has stopped, or cannot reach the cluster",
            TableState.Failing => $"{subject} is failing",
            _ => $"{subject} has {PlainText.Count(table.Parked, "parked stream", "parked streams")}: see 'actorcluster table show'",
        };
    }

    /// <summary>A sample that names a space needs a login, so the default space is not named.</summary>
    private static Tag[] TagsOf(KnownTable table)
    {
        Tag[] tags = [new("table", table.Report.Name), new("id", table.Id[..ShownIdLength]), new("topic", table.Topic)];
        return table.Space.Name is { } space ? [.. tags, new("space", space)] : tags;
    }
}
