using System.Text;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Workflows.Rows;

/// <summary>
/// Finds instances by their workflow's name, their users' tags or their parent. An instance's rows are written at its start, and do not
/// change with its status. A term is a hash, so a reader must still compare each instance that it finds.
/// </summary>
/// <remarks>Instances of earlier releases are added over several entries. Until <see cref="IsComplete"/>, lists do without it.</remarks>
internal sealed class InstanceIndex(RuleContext context, Totals totals)
{
    private const int FilledPerEntry = 500;
    private const string ReservedTagPrefix = "actorcluster.";

    /// <summary>The row with the empty key has the next ID to add, or this value, which is no UTF-8.</summary>
    private static readonly byte[] Done = [0xff];

    private bool _isComplete = IsComplete(context.Store);

    /// <summary>Whether <see cref="ContinueFilling"/> has work.</summary>
    public bool IsBehind => !_isComplete && IsInUse && totals.ByStatus.Any(count => count > 0);

    private bool IsInUse => !context.Earlier.OmitsInstanceIndex;

    public static bool IsComplete(IStoreReader rows) => rows.Get(WorkflowTables.Index, []).AsSpan().SequenceEqual(Done);

    public static bool Covers(string tag) => !tag.StartsWith(ReservedTagPrefix, StringComparison.Ordinal);

    public static StoreKey OfName(string name) => TermOf("name", name.ToUpperInvariant());

    /// <summary>A null value stands for any.</summary>
    public static StoreKey OfTag(string name, string? value) => value is null ? TermOf("tag", name) : TermOf("value", name, value);

    /// <summary>The IDs of the instances that may be children of this one.</summary>
    public static IEnumerable<string> ChildrenOf(IStoreReader rows, string id) =>
        rows.RowsWithPrefix(WorkflowTables.Index, OfParent(id)).Select(row => Encoding.UTF8.GetString(row.Key.AsSpan(2 * sizeof(long))));

    public void Add(Instance instance, WorkflowEvent start)
    {
        if (!IsInUse)
        {
            return;
        }

        if (!_isComplete && !IsBehind)
        {
            Finish();
        }

        foreach (var key in KeysOf(instance, start))
        {
            context.Store.Put(WorkflowTables.Index, key, []);
        }
    }

    /// <summary>Call it while the instance still has the start that was added.</summary>
    public void Remove(Instance instance)
    {
        foreach (var key in IsInUse ? KeysOf(instance, context.Store.Payload(instance.Id, PayloadSlot.Start)!) : [])
        {
            context.Store.Delete(WorkflowTables.Index, key);
        }
    }

    public void ContinueFilling()
    {
        if (!IsBehind)
        {
            return;
        }

        var from = context.Store.Get(WorkflowTables.Index, []) ?? [];
        var next = context.Store.Rows(WorkflowTables.Instances, from, []).Take(FilledPerEntry + 1).ToList();
        foreach (var row in next.Take(FilledPerEntry))
        {
            var instance = Instance.Decode(Encoding.UTF8.GetString(row.Key), row.Value);
            Add(instance, context.Store.Payload(instance.Id, PayloadSlot.Start)!);
        }

        if (next.Count > FilledPerEntry)
        {
            context.Store.Put(WorkflowTables.Index, [], next[^1].Key);
        }
        else
        {
            Finish();
        }
    }

    private static StoreKey OfParent(string id) => TermOf("parent", id);

    private static StoreKey TermOf(params string[] parts) => new StoreKey().Number((long)StableId.Of(parts));

    private static List<StoreKey> KeysOf(Instance instance, WorkflowEvent start)
    {
        List<StoreKey> terms = [OfName(instance.Name)];
        if (instance.Parent is { } parent)
        {
            terms.Add(OfParent(parent.Id));
        }

        foreach (var (name, value) in start.Tags?.Where(tag => Covers(tag.Key)) ?? [])
        {
            terms.Add(OfTag(name, value: null));
            terms.Add(OfTag(name, value));
        }

        var id = Encoding.UTF8.GetBytes(instance.Id);
        return terms.ConvertAll(term => term.Number(instance.CreatedUnixMs).Raw(id));
    }

    private void Finish()
    {
        context.Store.Put(WorkflowTables.Index, [], Done);
        _isComplete = true;
    }
}
