using ActorCluster.AppTables;
using ActorCluster.Client.Messages;

namespace ActorCluster.Timelines;

/// <summary>Says whether a table has stored an event, by the table's last report.</summary>
internal static class TableItems
{
    /// <summary>An aggregate's table has no row for an event without a key.</summary>
    public static IEnumerable<TimelineItem> Of(IEnumerable<KnownTable> tables, string topic, long offset, string key, bool hidesErrors) =>
        from table in tables
        where table.Topic == topic && (table.Report.IsProjection || key != "")
        select ItemOf(table, offset, key, hidesErrors);

    private static TimelineItem ItemOf(KnownTable table, long offset, string key, bool hidesErrors)
    {
        var report = table.Report;
        var (state, error) = table.State switch
        {
            _ when table.IsParked(key) => ("parked", report.ParkedStreams?.FirstOrDefault(stream => stream.Key == key)?.Error),
            _ when offset <= report.Position => ("done", null),
            TableState.Silent => ("silent", null),
            TableState.Failing => ("failing", report.Error),
            _ => ("waiting", (string?)null),
        };
        return new(report.IsProjection ? ItemKind.Projection : ItemKind.Table, report.Name)
        {
            Topic = table.Topic,
            Id = table.Id,
            State = state,
            Error = hidesErrors ? null : error,
            Note = Excerpts.Join(
                state != "done" ? $"as reported {(long)table.Age.TotalSeconds} s ago" : null,
                state == "done" && table.State is TableState.Checking or TableState.Failing ? $"but it is {Words.Of(table.State)}" : null,
                hidesErrors && error is not null ? "only an administrator sees why" : null),
        };
    }
}
