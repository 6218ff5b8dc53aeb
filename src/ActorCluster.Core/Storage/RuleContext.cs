using ActorCluster.Core.Legacy.Formats;
using ActorCluster.Core.Raft;

namespace ActorCluster.Core.Storage;

/// <summary>All that a rule may use: the store, the log's clock, and the features' objects over the store.</summary>
internal sealed class RuleContext(IStore store)
{
    private readonly Dictionary<Type, object> _parts = [];
    private readonly HashSet<object> _noticedOnce = [];
    private List<object>? _notices;

    public IStore Store => store;

    public HeapTally Heap { get; init; } = new();

    /// <summary>The entry that is being applied; for a query, the last one applied.</summary>
    public EntryId Entry { get; set; } = EntryId.Zero;

    public long NowUnixMs { get; set; }

    public EarlierRules Earlier { get; set; }

    /// <summary>Registers a part that the state has loaded.</summary>
    public void Add<TPart>(TPart part)
        where TPart : class => _parts.Add(typeof(TPart), part);

    /// <summary>Returns a part that was registered with <see cref="Add"/>.</summary>
    public TPart Get<TPart>() => (TPart)_parts[typeof(TPart)];

    /// <summary>Returns a feature's object, and opens it on first use.</summary>
    public TPart Open<TPart>()
        where TPart : class, IStatePart<TPart>
    {
        if (!_parts.TryGetValue(typeof(TPart), out var part))
        {
            _parts[typeof(TPart)] = part = TPart.Open(this);
        }

        return (TPart)part;
    }

    /// <summary>Drops a feature's object, so that its next use opens it anew.</summary>
    public void Close<TPart>()
        where TPart : class, IStatePart<TPart> => _parts.Remove(typeof(TPart));

    /// <summary>Has the node publish an immutable message on its event stream after the batch, in order.</summary>
    public void Notify(object notice) => (_notices ??= []).Add(notice);

    /// <summary>As <see cref="Notify"/>, for a message that only wakes its reader: equal ones in a batch are published once.</summary>
    public void NotifyOnce(object notice)
    {
        if (_noticedOnce.Add(notice))
        {
            Notify(notice);
        }
    }

    public IReadOnlyList<object> TakeNotices()
    {
        IReadOnlyList<object>? taken = _notices;
        _notices = null;
        _noticedOnce.Clear();
        return taken ?? [];
    }
}

/// <summary>A feature whose whole state is in the store. Its fields are caches: reopening it between entries changes no result.</summary>
internal interface IStatePart<TSelf>
{
    static abstract TSelf Open(RuleContext context);
}
