using ActorCluster.AppTables;
using ActorCluster.Client.Messages;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Timelines;
using ActorCluster.Events;

namespace ActorCluster.Timelines;

/// <summary>Says whether a table has stored an event, by the table's last report.</summary>
internal sealed class TableStep : TimelineStep
{
    private readonly long _offset;

    private TableStep(TimelineSource source, KnownTable table, EventStep stored, string key)
        : base(ItemOf(table, stored.Offset, key, source.HidesReasons))
    {
        _offset = stored.Offset;
        Actions = new(["table.retry"], [$"{table.Topic}/{table.Report.Name}", $"{table.Topic}/{table.Id}"], stored.AtUnixMs);
        if (IsParked && source.MayManage(table.Topic))
        {
            var hasNamesake = source.Tables.Any(other => other.Id != table.Id && other.Report.Name == table.Report.Name);
            var retry = new TimelineRepair(RepairAction.Retry) { Table = hasNamesake ? table.Id : table.Report.Name, Offset = _offset };
            Item = Item with { Repairs = [retry] };
        }
    }

    public override ActionFilter Actions { get; }

    private bool IsParked => Item.State == "parked";

    /// <summary>An aggregate's table has no row for an event without a key.</summary>
    public static IEnumerable<TableStep> AllOf(TimelineSource source, EventStep stored, string key) =>
        from table in source.Tables
        where table.Topic == stored.Topic && (table.Report.IsProjection || key != "")
        select new TableStep(source, table, stored, key);

    /// <summary>No record says which rows were parked. So a stored row shows only the retries that have named this event.</summary>
    public override Task<List<AuditRecord>> ChooseAsync(List<AuditRecord> matches) =>
        Task.FromResult(matches.FindAll(record => IsParked || EventDetails.NameOffset(record.Change.Details, _offset)));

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
