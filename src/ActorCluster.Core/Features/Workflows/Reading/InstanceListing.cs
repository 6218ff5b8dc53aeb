using System.Buffers.Text;
using System.Text;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Workflows.Reading;

/// <summary>Reads one page of a <see cref="WorkflowsQuery"/>. A position is an ID, or a creation time and an ID.</summary>
internal sealed class InstanceListing(IStoreReader rows, WorkflowsQuery query)
{
    /// <summary>A page ends after this many rows, however few of them match.</summary>
    public const int MaxScanned = 20_000;

    public static Rejection BadToken { get; } = new(RejectionReason.Invalid, "the continuation token is not one of this query");

    public (QueryResult? Result, Rejection? Rejection) Read()
    {
        if (!Base64Url.IsValid(query.After))
        {
            return (null, BadToken);
        }

        var after = Base64Url.DecodeFromChars(query.After);
        var infos = new InfoReader(rows, query.WithPayloads) { Depth = query.Waits };
        var scanned = 0;
        List<WorkflowInfo> page = [];
        Dictionary<WorkflowStatus, long> counts = [];
        foreach (var (position, instance) in query.IdPrefix is null or "" ? NewestFirst(after) : ById(after))
        {
            if (page.Count >= Math.Max(1, query.Limit) || infos.IsPageFull || ++scanned > MaxScanned)
            {
                return (new WorkflowPage(page, Base64Url.EncodeToString(after)) { Counts = counts }, null);
            }

            after = position;
            if (!Matches(instance) || !HasTags(instance, ref scanned) || Chosen(infos.WaitsOf(instance)) is not { } waits)
            {
                continue;
            }

            if (query.OnlyCounts)
            {
                counts[instance.Status] = counts.GetValueOrDefault(instance.Status) + 1;
            }
            else
            {
                var obstacle = query.WithRewindObstacles ? RewindObstacles.Of(rows, instance) : null;
                scanned += query.WithRewindObstacles ? (int)instance.History.Events : 0;
                page.Add(infos.Describe(instance, waits) with { RewindObstacle = obstacle });
            }
        }

        return (new WorkflowPage(page, null) { Counts = counts }, null);
    }

    /// <summary>The rows with a prefix that follow a key.</summary>
    public static IEnumerable<StoreRow> RowsAfter(IStoreReader rows, Table table, string prefix, byte[] after)
    {
        var first = Encoding.UTF8.GetBytes(prefix);
        return rows.Rows(table, after.Length > 0 && after.AsSpan().StartsWith(first) ? [.. after, 0] : first, StoreKey.PrefixEnd(first));
    }

    private bool Matches(Instance instance) => query.Statuses.Has(instance.Status)
        && (query.Name is null || query.Name.Equals(instance.Name, StringComparison.OrdinalIgnoreCase))
        && instance.CreatedUnixMs >= query.CreatedFromUnixMs && instance.CreatedUnixMs <= query.CreatedToUnixMs
        && instance.EndedUnixMs >= query.EndedFromUnixMs && instance.EndedUnixMs <= query.EndedToUnixMs;

    /// <summary>The tags stand beside the input, so each KiB of that counts as a scanned row.</summary>
    private bool HasTags(Instance instance, ref int scanned)
    {
        if (query.Tags.Count == 0)
        {
            return true;
        }

        var start = rows.Payload(instance.Id, PayloadSlot.Start)!;
        scanned += (start.Data?.Length ?? 0) >> 10;
        return query.Tags.All(tag => start.Tags?.GetValueOrDefault(tag.Name) is { } value && value == (tag.Value ?? value));
    }

    /// <summary>Puts the waits that the query asks for first. Returns null if there is none.</summary>
    private List<Wait>? Chosen(List<Wait> waits) =>
        !query.FiltersByWaits ? waits
        : waits.Exists(query.Selects) ? [.. waits.OrderByDescending(query.Selects)]
        : null;

    private IEnumerable<(byte[], Instance)> ById(byte[] after) => RowsAfter(rows, WorkflowTables.Instances, query.IdPrefix!, after)
        .Select(row => (row.Key, Instance.Decode(Encoding.UTF8.GetString(row.Key), row.Value)));

    /// <summary>Merges the statuses' parts of the index.</summary>
    private IEnumerable<(byte[], Instance)> NewestFirst(byte[] after)
    {
        List<IStoreCursor> cursors = [.. Enum.GetValues<WorkflowStatus>().Where(each => query.Statuses.Has(each)).Select(Open)];
        try
        {
            for (var open = cursors.FindAll(cursor => cursor.MoveNext()); open.Count > 0;)
            {
                var newest = open.Aggregate((best, next) => next.Key[1..].SequenceCompareTo(best.Key[1..]) > 0 ? next : best);
                var position = newest.Key[1..].ToArray();
                yield return (position, WorkflowRows.Instance(rows, Encoding.UTF8.GetString(position.AsSpan(sizeof(long))))!);
                if (!newest.MoveNext())
                {
                    open.Remove(newest);
                }
            }
        }
        finally
        {
            cursors.ForEach(cursor => cursor.Dispose());
        }

        IStoreCursor Open(WorkflowStatus status)
        {
            byte[] to = after.Length > 0
                ? [(byte)status, .. after]
                : StoreKey.PrefixEnd(InstanceTable.ListingKey(status, query.CreatedToUnixMs));
            var from = InstanceTable.ListingKey(status, query.CreatedFromUnixMs).Span;
            return rows.Scan(WorkflowTables.Listing, from.SequenceCompareTo(to) < 0 ? from : to, to, isDescending: true);
        }
    }
}
