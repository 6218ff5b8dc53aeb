using System.Text.RegularExpressions;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Events;
using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Schedules;
using ActorCluster.Core.Workflows;
using ActorCluster.ReadModels.Sources;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;
using static ActorCluster.Access.NamedPermissions;

namespace ActorCluster.ReadModels;

/// <summary>The tables that show the cluster itself. They are made for the query that names them, of what its user may read.</summary>
internal sealed partial class BuiltInTables(ReadModelParts parts, QueryRights rights, CancellationToken cancellation)
{
    private const int MaxDepth = 8;
    private const int WorkflowsAtOnce = 1000;

    public static List<string> NamedIn(string sql) => [.. Name().Matches(sql).Select(name => name.Value.ToLowerInvariant()).Distinct()];

    public async Task<(TableShape Shape, List<object?[]> Rows)> ReadAsync(string name)
    {
        // A # marks a column of integers.
        var (columns, rows) = name switch
        {
            "_sagas" => ("id definition #version status parent started_at changed_at #duration_ms", await SagasAsync()),
            "_workflows" => (
                "id name version status parent created_at updated_at #duration_ms #parked #history_events error", await WorkflowsAsync()),
            "_schedules" => (
                "name status cron time_zone #every_ms kind target owner #runs last_run_id last_outcome last_scheduled_at problem",
                await SchedulesAsync()),
            "_groups" => ("topic name #position #lag #members #dead_letters #missed", await GroupsAsync()),
            "_keys" => ("prefix #depth #keys #bytes", await KeysAsync()),
            _ => ("name #first_offset #last_offset #events #bytes", (await TopicsAsync()).ConvertAll(
                topic => new object?[] { topic.Topic, topic.FirstOffset, topic.LastOffset, topic.Events, topic.Bytes })),
        };
        var typed = columns.Split(' ').Select(each => (each.TrimStart('#'), each[0] == '#' ? "INTEGER" : "TEXT"));
        return (new TableShape(name, [.. typed], []), rows);
    }

    [GeneratedRegex(@"\b_(sagas|workflows|schedules|topics|groups|keys)\b", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Name();

    private async Task<List<object?[]>> SagasAsync() =>
    [
        .. (await parts.ReadAsync<SagaOutlines>(new SagaOutlinesQuery())).Result.Sagas
            .Where(saga => rights.MayRead(new ModelSource(SourceKind.Sagas, saga.Definition)))
            .Select(saga => new object?[]
            {
                saga.Id, saga.Definition, (long)saga.Version, saga.Status.ToString().ToLowerInvariant(), saga.Parent,
                EventPath.TimeText(saga.StartedUnixMs), EventPath.TimeText(saga.ChangedUnixMs), saga.ChangedUnixMs - saga.StartedUnixMs,
            }),
    ];

    private async Task<List<object?[]>> WorkflowsAsync()
    {
        List<object?[]> rows = [];
        for (WorkflowPage? page = null; page is not { Next: null };)
        {
            cancellation.ThrowIfCancellationRequested();
            page = (await parts.ReadAsync<WorkflowPage>(new WorkflowsQuery(WorkflowsAtOnce) { After = page?.Next })).Result;
            rows.AddRange(page.Workflows.Where(each => rights.MayRead($"+workflows/{each.Name}")).Select(each => new object?[]
            {
                each.Id, each.Name, each.Version, Words.Of(each.Status), each.ParentId, EventPath.TimeText(each.CreatedUnixMs),
                EventPath.TimeText(each.UpdatedUnixMs), each.UpdatedUnixMs - each.CreatedUnixMs, (long)each.Parked, each.HistoryEvents,
                each.Failure?.Message,
            }));
        }

        return rows;
    }

    private async Task<List<object?[]>> SchedulesAsync() =>
    [
        .. from each in (await parts.ReadAsync<FoundSchedules>(new SchedulesQuery("", "", int.MaxValue))).Result.Schedules
           where rights.MayRead($"+schedules/{each.Name}")
           let timing = each.Spec.Timing
           let last = each.Recent.FirstOrDefault()
           select new object?[]
           {
               each.Name, Words.Of(each.State), OrNull(timing.Cron), OrNull(timing.TimeZone), timing.EveryMs == 0 ? null : timing.EveryMs,
               Words.Of(each.Spec.Action.Kind), each.Spec.Action.Name, OrNull(each.Owner), each.Runs, OrNull(each.LastRunId),
               last is null ? null : Words.Of(last.Outcome), last is null ? null : EventPath.TimeText(last.ScheduledUnixMs),
               OrNull(each.Problem),
           },
    ];

    private static string? OrNull(string text) => text.Length == 0 ? null : text;

    private async Task<List<TopicStatus>> TopicsAsync() =>
    [
        .. (await parts.ReadAsync<TopicStatuses>(new TopicStatusQuery())).Result.Topics
            .Where(topic => rights.MayRead(new ModelSource(SourceKind.Topic, topic.Topic))),
    ];

    private async Task<List<object?[]>> GroupsAsync()
    {
        List<object?[]> rows = [];
        foreach (var topic in (await TopicsAsync()).Where(topic => topic.Groups.Count > 0))
        {
            var (found, _) = await parts.ReadAsync<GroupStatuses>(new GroupStatusQuery(topic.Topic));
            rows.AddRange(found.Groups.Select(group => new object?[]
            {
                topic.Topic, group.Group, group.Position, group.Lag, (long)group.Members.Count, (long)group.DeadLetters, group.Missed,
            }));
        }

        return rows;
    }

    private Task<List<object?[]>> KeysAsync() => parts.Replica.ReadKeysAsync(TotalsOf, cancellation);

    private List<object?[]> TotalsOf(FrozenKeys stored)
    {
        Dictionary<string, (long Depth, long Keys, long Bytes)> totals = new() { [""] = default };
        var all = stored.Reader.Scan(KeyRange.Prefix(default), stored.Revision);
        foreach (var version in all.Where(version => rights.MayRead(KeyRange.Single(version.Key))))
        {
            cancellation.ThrowIfCancellationRequested();
            var key = KeySource.TextOf(version.Key.Span);
            for (int depth = 0, end = 0; depth <= MaxDepth && (depth == 0 || end > 0); depth++, end = key.IndexOf('/', end) + 1)
            {
                var (_, keys, bytes) = totals.GetValueOrDefault(key[..end]);
                totals[key[..end]] = (depth, keys + 1, bytes + version.Key.Length + version.ValueLength);
            }
        }

        return [.. totals.Select(each => new object?[] { each.Key, each.Value.Depth, each.Value.Keys, each.Value.Bytes })];
    }
}

/// <summary>What the user of a query may read.</summary>
/// <param name="Grants">Null: everything.</param>
internal readonly record struct QueryRights(Grants? Grants)
{
    public bool IsRoot => Grants?.IsRoot ?? true;

    public bool MayRead(KeyRange keys) => IsRoot || Grants!.Allow(KeyAccess.Read, keys);

    public bool MayRead(string name) => MayRead(Named(name));

    public bool MayRead(ModelSource source) => IsRoot || MayRead(source switch
    {
        (SourceKind.Keys, var prefix) => AllUnder(prefix),
        (SourceKind.Sagas, ModelSource.AllSagas) => AllUnder("+sagas/"),
        (SourceKind.Sagas, var definition) => Named($"+sagas/{definition}"),
        (_, var topic) => Named($"+topics/{topic}"),
    });

    public bool MayQuery(string table) => MayRead("+queries") || MayRead($"+queries/{table.ToLowerInvariant()}");

    /// <summary>The permission to query a table of a topic is enough for its rows.</summary>
    public bool MayQuery(ModelSource source) => source.Kind == SourceKind.Topic || MayRead(source);
}
