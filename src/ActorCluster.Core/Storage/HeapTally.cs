namespace ActorCluster.Core.Storage;

/// <summary>A kind of thing that clients create and a node keeps in its heap. A full node refuses them in this order.</summary>
internal enum HeapKind
{
    Partitions,
    Topics,
    ConsumerGroups,
    KafkaOffsets,
    UsersAndRoles,
    Alarms,
    ActorStores,
    Forwards,
    SharedData,

    // These belong to running applications, which must be able to restart when no more topics can be created.
    KafkaGroups,
    Subscriptions,
    Leases,
    Watches,
    Workers,
    WorkflowTasks,
    Registers,
    Breakers,
    AwakeSpaces,
    GroupMembers,

    /// <summary>The newest events and message IDs of each topic, and the index of its files.</summary>
    Events,
}

/// <summary>
/// The estimated heap bytes of each <see cref="HeapKind"/>. Tallies form a tree: a state's is part of its replica's, which is part of the
/// node's. No rule may read one. Thread-safe.
/// </summary>
internal sealed class HeapTally
{
    private readonly Lock _gate = new();
    private readonly long[] _bytes = new long[(int)HeapKind.Events + 1];
    private HeapTally? _parent;

    public long Total { get; private set; }

    public long this[HeapKind kind] => _bytes[(int)kind];

    public void Add(HeapKind kind, long bytes)
    {
        if (bytes != 0)
        {
            lock (_gate)
            {
                _bytes[(int)kind] += bytes;
                Total += bytes;
                _parent?.Add(kind, bytes);
            }
        }
    }

    /// <summary>For a kind that one owner weighs as a whole.</summary>
    public void Set(HeapKind kind, long bytes) => Add(kind, bytes - this[kind]);

    /// <summary>Replaces the weight of one object, which keeps its last one in <paramref name="counted"/>.</summary>
    public void Update(HeapKind kind, ref long counted, long bytes)
    {
        Add(kind, bytes - counted);
        counted = bytes;
    }

    public void MoveTo(HeapTally? parent)
    {
        lock (_gate)
        {
            foreach (var kind in Enum.GetValues<HeapKind>())
            {
                _parent?.Add(kind, -this[kind]);
                parent?.Add(kind, this[kind]);
            }

            _parent = parent;
        }
    }
}

/// <summary>A table whose rows a node may all have in its heap, as objects or as running tasks. Writes keep the tally up to date.</summary>
/// <param name="Table">The table.</param>
/// <param name="Kind">What its rows count as.</param>
/// <param name="RowBytes">The heap bytes of an empty row.</param>
/// <param name="Factor">The heap bytes for each stored byte.</param>
internal sealed record HeapTable(Table Table, HeapKind Kind, int RowBytes, int Factor)
{
    public long WeightOf(long storedBytes) => RowBytes + (Factor * storedBytes);

    /// <summary>Counts the rows of a state that was loaded.</summary>
    public void Load(RuleContext context) =>
        context.Heap.Add(Kind, context.Store.Rows(Table, [], []).Sum(row => WeightOf(row.Key.Length + row.Value.Length)));

    public void Put(RuleContext context, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        context.Heap.Add(Kind, WeightOf(key.Length + value.Length) - WeightAt(context, key));
        context.Store.Put(Table, key, value);
    }

    public void Delete(RuleContext context, ReadOnlySpan<byte> key)
    {
        context.Heap.Add(Kind, -WeightAt(context, key));
        context.Store.Delete(Table, key);
    }

    private long WeightAt(RuleContext context, ReadOnlySpan<byte> key) =>
        context.Store.Get(Table, key) is { } row ? WeightOf(key.Length + row.Length) : 0;
}
