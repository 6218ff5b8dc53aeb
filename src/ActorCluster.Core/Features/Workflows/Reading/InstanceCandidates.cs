using System.Text;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Reading;

/// <summary>
/// Chooses the index for a <see cref="WorkflowsQuery"/>, and reads the instances that may match, in the order of the list. A position is
/// an ID if the query has a prefix, and otherwise a creation time and an ID.
/// </summary>
/// <param name="rows">The state.</param>
/// <param name="query">The query.</param>
/// <param name="after">The last position of the page before; empty for the first page.</param>
internal sealed class InstanceCandidates(IStoreReader rows, WorkflowsQuery query, byte[] after)
{
    private static readonly Comparer<byte[]> ByBytes = Comparer<byte[]>.Create((one, other) => one.AsSpan().SequenceCompareTo(other));

    public IEnumerable<(byte[] Position, Instance Instance)> Read()
    {
        if (query.IdPrefix is { Length: > 0 } prefix)
        {
            return query.FiltersByWaits
                ? WaitingById(Encoding.UTF8.GetBytes(prefix))
                : InstanceListing.RowsAfter(rows, WorkflowTables.Instances, prefix, after)
                    .Select(row => (row.Key, Instance.Decode(Encoding.UTF8.GetString(row.Key), row.Value)));
        }

        return NewestFirst(Sources()).Select(position => (position, InstanceOf(position.AsSpan(sizeof(long)))));
    }

    private static IEnumerable<byte[]> NewestFirst(List<IEnumerable<byte[]>> sources)
    {
        var cursors = sources.ConvertAll(source => source.GetEnumerator());
        try
        {
            for (var open = cursors.FindAll(cursor => cursor.MoveNext()); open.Count > 0;)
            {
                var newest = open.MaxBy(cursor => cursor.Current, ByBytes)!;
                yield return newest.Current;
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
    }

    private static IEnumerable<WorkflowStatus> Each(WorkflowStatuses statuses) =>
        Enum.GetValues<WorkflowStatus>().Where(status => statuses.Has(status));

    /// <summary>Nearly all instances are completed. So a query for other statuses reads less of their index than of a term's.</summary>
    private List<IEnumerable<byte[]>> Sources()
    {
        if (query.FiltersByWaits)
        {
            return [.. Each(query.Statuses & ~WorkflowStatuses.Ended).Select(WithStatus), EndedWithProblems()];
        }

        return query.Statuses.Has(WorkflowStatus.Completed) && Term() is { } term && InstanceIndex.IsComplete(rows)
            ? [Under(WorkflowTables.Index, term.Span.ToArray())]
            : [.. Each(query.Statuses).Select(WithStatus)];
    }

    /// <summary>The narrowest one, as far as the query tells.</summary>
    private StoreKey? Term()
    {
        var tags = query.Tags.Where(tag => InstanceIndex.Covers(tag.Name)).OrderBy(tag => tag.Value is null);
        return tags.Select(tag => InstanceIndex.OfTag(tag.Name, tag.Value)).FirstOrDefault()
            ?? (query.Name is null ? null : InstanceIndex.OfName(query.Name));
    }

    private IEnumerable<byte[]> WithStatus(WorkflowStatus status) => Under(WorkflowTables.Listing, [(byte)status]);

    private IEnumerable<byte[]> Under(Table table, byte[] prefix)
    {
        var from = new StoreKey().Raw(prefix).Number(query.CreatedFromUnixMs).Span.ToArray();
        byte[] to = after.Length > 0 ? [.. prefix, .. after] : StoreKey.PrefixEnd(new StoreKey().Raw(prefix).Number(query.CreatedToUnixMs));
        return ByBytes.Compare(from, to) < 0 ? rows.Rows(table, from, to, isDescending: true).Select(row => row.Key[prefix.Length..]) : [];
    }

    private IEnumerable<Instance> AllEndedWithProblems()
    {
        var withFailures = query.Activity is null && query.Problems?.Contains(WaitProblem.Failed) != false;
        return (query.Statuses & WorkflowStatuses.Ended) == WorkflowStatuses.None ? [] : InstanceProblems.AllEnded(rows, withFailures);
    }

    private IEnumerable<byte[]> EndedWithProblems() => AllEndedWithProblems()
        .Select(instance => new StoreKey().Number(instance.CreatedUnixMs).Raw(Encoding.UTF8.GetBytes(instance.Id)).Span.ToArray())
        .Where(position => after.Length == 0 || ByBytes.Compare(position, after) < 0)
        .OrderDescending(ByBytes);

    private IEnumerable<(byte[], Instance)> WaitingById(byte[] prefix) => Each(query.Statuses & ~WorkflowStatuses.Ended)
        .SelectMany(status => rows.RowsWithPrefix(WorkflowTables.Listing, [(byte)status]))
        .Select(row => row.Key[(1 + sizeof(long))..])
        .Concat(AllEndedWithProblems().Select(instance => Encoding.UTF8.GetBytes(instance.Id)))
        .Where(id => id.AsSpan().StartsWith(prefix) && ByBytes.Compare(id, after) > 0)
        .Order(ByBytes)
        .Select(id => (id, InstanceOf(id)));

    private Instance InstanceOf(ReadOnlySpan<byte> id) => WorkflowRows.Instance(rows, Encoding.UTF8.GetString(id))!;
}
