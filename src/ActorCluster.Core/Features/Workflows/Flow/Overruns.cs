using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Flow;

/// <summary>An attempt that holds a slot although its lease has ended, for example by a timeout or a termination.</summary>
/// <param name="Token">The lease.</param>
/// <param name="Name">The activity.</param>
/// <param name="Key">Its flow key.</param>
/// <param name="SinceUnixMs">When the lease ended.</param>
/// <param name="Renewals">How often the attempt was confirmed to be running.</param>
internal sealed record Overrun(WorkToken Token, string Name, string Key, long SinceUnixMs, long Renewals)
{
    public static IEnumerable<Overrun> All(IStoreReader store) =>
        store.Rows(WorkflowTables.Overruns, [], []).Select(row => FieldCoding.Decode(row.Value, Read));

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new RecordWriter();
        writer.Numbers(Token.Worker, Token.Lease);
        writer.Text(Name);
        writer.Text(Key);
        writer.Numbers(SinceUnixMs, Renewals);
        return writer.Written;
    }

    private static Overrun Read(ref CompactReader reader) =>
        new(new(reader.Number(), reader.Number()), reader.Text(), reader.Text(), reader.Number(), reader.Number());
}

/// <summary>
/// Keeps the slots of attempts from the end of their leases until their workers respond or stop, or <see cref="ExpireClaims"/> gives them
/// up. The rows do not depend on the instance, which may be purged meanwhile.
/// </summary>
internal sealed class Overruns(RuleContext context, Limiter limits)
{
    private readonly Dictionary<WorkToken, Overrun> _all = Overrun.All(context.Store).ToDictionary(each => each.Token);

    /// <summary>Most leases end by their worker's response, which frees the slot in the same operation. Those need no row.</summary>
    private readonly HashSet<WorkToken> _unsaved = [];

    /// <summary>In no particular order.</summary>
    public IReadOnlyCollection<Overrun> All => _all.Values;

    public Overrun? Find(WorkToken token) => _all.GetValueOrDefault(token);

    /// <summary>A worker's attempts after a lease, in order.</summary>
    public IReadOnlyList<WorkToken> After(long worker, long lease) =>
        _all.Count == 0 ? [] : [.. _all.Keys.Where(token => token.Worker == worker && token.Lease > lease).OrderBy(token => token.Lease)];

    public void Add(WorkItem lease)
    {
        _all.Add(lease.Token, new(lease.Token, lease.Name, lease.Flow.Key, context.NowUnixMs, Renewals: 0));
        _unsaved.Add(lease.Token);
    }

    public void Renew(IReadOnlyList<WorkToken> tokens)
    {
        foreach (var overrun in tokens.Select(Find).OfType<Overrun>())
        {
            _all[overrun.Token] = overrun with { Renewals = overrun.Renewals + 1 };
            Save(overrun.Token);
        }
    }

    /// <summary>Frees the attempt's slot, if it still has one.</summary>
    public void End(WorkToken token)
    {
        if (!_all.Remove(token, out var overrun))
        {
            return;
        }

        limits.Release(WorkKind.Activity, overrun.Name, overrun.Key);
        if (!_unsaved.Remove(token))
        {
            context.Store.Delete(WorkflowTables.Overruns, WorkflowTables.KeyOf(token));
        }
    }

    public void EndAfter(long worker, long lease)
    {
        foreach (var token in After(worker, lease))
        {
            End(token);
        }
    }

    public void Flush()
    {
        foreach (var token in _unsaved)
        {
            Save(token);
        }

        _unsaved.Clear();
    }

    private void Save(WorkToken token) =>
        context.Store.Put(WorkflowTables.Overruns, WorkflowTables.KeyOf(token), _all[token].Encode().Span);
}
