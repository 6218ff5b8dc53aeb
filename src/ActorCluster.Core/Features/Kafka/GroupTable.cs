using System.Collections.Immutable;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka;

/// <summary>Wakes the requests that wait for a rebalance.</summary>
internal sealed record KafkaGroupChanged(string Group);

/// <summary>The names of all groups, which count against a limit. Any thread may read them.</summary>
internal sealed class GroupNames(IEnumerable<string> names)
{
    private volatile ImmutableHashSet<string> _all = [.. names];

    public ImmutableHashSet<string> All { get => _all; set => _all = value; }
}

/// <summary>Kafka's groups in the store. Each member has its own row, so that a heartbeat writes little.</summary>
internal sealed class GroupTable(RuleContext context) : IStatePart<GroupTable>
{
    /// <summary>Group → state, generation, not before, deadline, protocol type, protocol, leader, and from format 7 on: since.</summary>
    public static readonly HeapTable Groups = new(new(184), HeapKind.KafkaGroups, RowBytes: 256, Factor: 2);

    /// <summary>Group, member → member, heard, has joined, assignment.</summary>
    public static readonly HeapTable Members = new(new(185), HeapKind.KafkaGroups, RowBytes: 512, Factor: 2);

    private const int MaxCached = 1000;

    private readonly Dictionary<string, KafkaGroup> _cached = [];

    public GroupNames Names { get; } = new(context.Store.Rows(Groups.Table, [], []).Select(row => new StoreKeyReader(row.Key).Text()));

    public static GroupTable Open(RuleContext context) => new(context);

    /// <summary>The groups in order, from a name on.</summary>
    public static IEnumerable<KafkaGroup> List(IStoreReader rows, string from = "") =>
        rows.Rows(Groups.Table, KeyOf(from).Span.ToArray(), []).Select(row => Load(rows, new StoreKeyReader(row.Key).Text(), row.Value));

    /// <summary>A group that does not exist is dead.</summary>
    public KafkaGroup Find(string name)
    {
        if (_cached.TryGetValue(name, out var group))
        {
            return group;
        }

        return context.Store.Get(Groups.Table, KeyOf(name)) is { } row ? Cache(Load(context.Store, name, row)) : new(name);
    }

    public void Save(KafkaGroup before, KafkaGroup group)
    {
        foreach (var id in before.Members.Keys.Where(id => !group.Members.ContainsKey(id)))
        {
            Members.Delete(context, KeyOf(group.Name).Text(id));
        }

        foreach (var member in group.Members.Values.Where(member => member != before.Members.GetValueOrDefault(member.Id)))
        {
            var row = new RecordWriter();
            KafkaCoding.Write(row, member);
            row.Numbers(member.HeardUnixMs, member.HasJoined ? 1 : 0);
            row.Bytes(member.Assignment);
            Members.Put(context, KeyOf(group.Name).Text(member.Id), row.Written.Span);
        }

        if (group.State == GroupState.Dead)
        {
            _cached.Remove(group.Name);
            Names.All = Names.All.Remove(group.Name);
            Groups.Delete(context, KeyOf(group.Name));
        }
        else if (Cache(group) != before with { Members = group.Members })
        {
            var row = new RecordWriter();
            row.Numbers((int)group.State, group.Generation, group.NotBeforeUnixMs, group.DeadlineUnixMs);
            Array.ForEach([group.ProtocolType, group.Protocol, group.Leader], row.Text);
            if (group.SinceUnixMs > 0)
            {
                row.Number(group.SinceUnixMs);
            }

            Names.All = Names.All.Add(group.Name);
            Groups.Put(context, KeyOf(group.Name), row.Written.Span);
            context.Notify(new KafkaGroupChanged(group.Name));
        }
    }

    /// <summary>
    /// For a restored state that no node runs yet. A consumer that has outlived the restore would go on at offsets that now mean other
    /// events. Its session expires at the group's next operation, so it joins again and reads from the restored offsets.
    /// </summary>
    public void EndSessions()
    {
        foreach (var group in Names.All.Order(StringComparer.Ordinal).Select(Find).Where(group => !group.Members.IsEmpty))
        {
            Save(group, group.WithAll(member => member with { HeardUnixMs = 0 }));
        }
    }

    private static StoreKey KeyOf(string group) => new StoreKey().Text(group);

    private static KafkaGroup Load(IStoreReader rows, string name, byte[] row)
    {
        var group = Read(name, new(row));
        var members = group.State == GroupState.Empty ? [] : rows.RowsWithPrefix(Members.Table, KeyOf(name)).Select(ReadMember);
        return members.Aggregate(group, (read, member) => read.With(member));
    }

    private static KafkaGroup Read(string name, CompactReader row) => new(name)
    {
        State = (GroupState)row.Number(),
        Generation = (int)row.Number(),
        NotBeforeUnixMs = row.Number(),
        DeadlineUnixMs = row.Number(),
        ProtocolType = row.Text(),
        Protocol = row.Text(),
        Leader = row.Text(),
        SinceUnixMs = row.IsAtEnd ? 0 : row.Number(),
    };

    private static KafkaMember ReadMember(StoreRow stored)
    {
        var row = new CompactReader(stored.Value);
        var member = KafkaCoding.ReadMember(ref row);
        return member with { HeardUnixMs = row.Number(), HasJoined = row.Flag(), Assignment = row.Bytes().ToArray() };
    }

    private KafkaGroup Cache(KafkaGroup group)
    {
        if (_cached.Count >= MaxCached)
        {
            _cached.Clear();
        }

        return _cached[group.Name] = group;
    }
}
