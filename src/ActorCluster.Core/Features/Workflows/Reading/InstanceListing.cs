using System.Buffers.Text;
using System.Text;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Workflows.Reading;

/// <summary>Reads one page of a <see cref="WorkflowsQuery"/>.</summary>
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

        if (IsPlainCount())
        {
            return (CountAll(), null);
        }

        var after = Base64Url.DecodeFromChars(query.After);
        var infos = new InfoReader(rows, query.WithPayloads) { Depth = query.Waits };
        var scanned = 0;
        List<WorkflowInfo> page = [];
        Dictionary<WorkflowStatus, long> counts = [];
        foreach (var (position, instance) in new InstanceCandidates(rows, query, after).Read())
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

    /// <summary>Whether the totals have the result.</summary>
    private bool IsPlainCount() =>
        query is { OnlyCounts: true, FiltersByWaits: false, Name: null, IdPrefix: null or "", Tags.Count: 0, After: null or "" }
        && query is { CreatedFromUnixMs: 0, CreatedToUnixMs: long.MaxValue, EndedFromUnixMs: 0, EndedToUnixMs: long.MaxValue };

    private WorkflowPage CountAll()
    {
        var totals = new Totals(rows).ByStatus;
        var statuses = Enum.GetValues<WorkflowStatus>().Where(status => query.Statuses.Has(status) && totals[(int)status] > 0);
        return new([], Next: null) { Counts = statuses.ToDictionary(status => status, status => totals[(int)status]) };
    }
}
