using System.Text;
using ActorCluster.Client.Messages;
using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Timelines;

namespace ActorCluster.AppTables;

/// <summary>Completes a table's report with what its space knows now. It reads this node's state, so it needs no leader.</summary>
internal sealed class TableReplies(IReplica replica, TimeProvider time)
{
    public async Task<TableReply> OfAsync(KnownTable table, bool hidesErrors, CancellationToken cancellation)
    {
        var report = table.Report;
        var state = await HasMissedEventAsync(table, cancellation) ? TableState.Silent : table.State;
        var isSilent = state == TableState.Silent;
        var last = state is TableState.Silent or TableState.Idle or TableState.Failing
            ? (await FindTopicAsync(table.Topic, cancellation))?.LastOffset ?? 0
            : report.LastOffset;
        List<TableParkedStream> parked = [];
        foreach (var stream in isSilent ? [] : report.ParkedStreams ?? [])
        {
            // The key may have been erased since the report.
            var query = new StreamQuery(table.Topic, stream.Key, MaxEvents: 1, MaxBytes: 1) { IsBackwards = true };
            if (await AskAsync(query, cancellation) is StreamPage { Events.Count: > 0 })
            {
                parked.Add(hidesErrors ? stream with { Error = null } : stream);
            }
        }

        return new(
            table.Id, report.Name, report.Context, table.Kind, table.Topic, Words.Of(state), report.Position,
            Math.Max(0, last - report.Position), isSilent ? null : report.Progress, isSilent || hidesErrors ? null : report.Error,
            table.Parked, parked, await RequestsAsync(table, cancellation), (long)table.Age.TotalMilliseconds, report.Instance);
    }

    public async Task<TopicStatus?> FindTopicAsync(string topic, CancellationToken cancellation) =>
        (await AskAsync(new TopicStatusQuery(topic), cancellation) as TopicStatuses)?.Topics.FirstOrDefault();

    /// <summary>An idle table sends no reports, so only an event that it leaves alone shows that its application has stopped.</summary>
    private async Task<bool> HasMissedEventAsync(KnownTable table, CancellationToken cancellation) =>
        table.State == TableState.Idle && table.Age >= KnownTable.SilentAfter
        && await AskAsync(new LinkedEventQuery(table.Topic, table.Report.LastOffset + 1), cancellation) is LinkedEvent { Event: { } next }
        && time.GetUtcNow().ToUnixTimeMilliseconds() - next.AtUnixMs >= KnownTable.SilentAfter.TotalMilliseconds;

    private async Task<List<string>> RequestsAsync(KnownTable table, CancellationToken cancellation)
    {
        List<string> waiting = [];
        foreach (var request in Enum.GetValues<TableRequest>())
        {
            var key = KeyRange.Single(Encoding.UTF8.GetBytes(TableKeys.Of(table.Id, request)));
            if (await AskAsync(new RangeQuery(new ReadRange(key)), cancellation) is RangeQueryResult { Range.KeyValues.Count: > 0 })
            {
                waiting.Add(Words.Of(request));
            }
        }

        return waiting;
    }

    private async Task<QueryResult?> AskAsync(Query query, CancellationToken cancellation) =>
        (await replica.ReadAsync(query, Consistency.Local, cancellation)).Result;
}
