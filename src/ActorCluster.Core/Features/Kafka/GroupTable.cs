using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka;

/// <summary>Wakes the requests that wait for a rebalance.</summary>
internal sealed record KafkaGroupChanged(string Group);

/// <summary>Kafka's groups in the store. Each member has its own row, so that a heartbeat writes little.</summary>
internal sealed class GroupTable(RuleContext context) : IStatePart<GroupTable>
{
    /// <summary>Group → state, generation, not before, deadline, protocol type, protocol, leader.</summary>
    public static readonly HeapTable Groups = new(new(184), HeapKind.KafkaGroups, RowBytes: 256, Factor: 2);

    /// <summary>Group, member → member, heard, has joined, assignment.</summary>
    public static readonly HeapTable Members = new(new(185), HeapKind.KafkaGroups, RowBytes: 512, Factor: 2);

    private const int MaxCached = 1000;

    private readonly Dictionary<string, KafkaGroup> _cached = [];

    public static GroupTable Open(RuleContext context) => new(context);

    public static IEnumerable<(string Group, string ProtocolType)> List(IStoreReader rows) => rows.Rows(Groups.Table, [], [])
        .Select(row => Read(new StoreKeyReader(row.Key).Text(), new(row.Value))).Select(group => (group.Name, group.ProtocolType));

    /// <summary>A group that does not exist is dead.</summary>
    public KafkaGroup Find(string name)
    {
        if (_cached.TryGetValue(name, out var group))
        {
            return group;
        }

        var members = context.Store.RowsWithPrefix(Members.Table, KeyOf(name)).Select(ReadMember);
        return context.Store.Get(Groups.Table, KeyOf(name)) is { } row
            ? Cache(members.Aggregate(Read(name, new(row)), (read, member) => read.With(member)))
            : new(name);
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
            Groups.Delete(context, KeyOf(group.Name));
        }
        else if (Cache(group) != before with { Members = group.Members })
        {
            var row = new RecordWriter();
            row.Numbers((int)group.State, group.Generation, group.NotBeforeUnixMs, group.DeadlineUnixMs);
            Array.ForEach([group.ProtocolType, group.Protocol, group.Leader], row.Text);
            Groups.Put(context, KeyOf(group.Name), row.Written.Span);
            context.Notify(new KafkaGroupChanged(group.Name));
        }
    }

    private static StoreKey KeyOf(string group) => new StoreKey().Text(group);

    private static KafkaGroup Read(string name, CompactReader row) => new(name)
    {
        State = (GroupState)row.Number(),
        Generation = (int)row.Number(),
        NotBeforeUnixMs = row.Number(),
        DeadlineUnixMs = row.Number(),
        ProtocolType = row.Text(),
        Protocol = row.Text(),
        Leader = row.Text(),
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
