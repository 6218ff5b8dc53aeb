using ActorCluster.Core.ActorStores;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Loss;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Machine;

/// <summary>
/// Counts that any thread may read while entries are applied to a <see cref="ReplicatedState"/>. Each number is correct on its own, but two
/// numbers may come from different moments.
/// </summary>
internal sealed class StateCounts
{
    private readonly Kv.KvStore _keys;
    private readonly EventStore _events;
    private readonly SagaStore _sagas;
    private readonly ActorState _actors;

    internal StateCounts(Kv.KvStore keys, EventStore events, SagaStore sagas, ActorState actors)
    {
        _keys = keys;
        _events = events;
        _sagas = sagas;
        _actors = actors;
    }

    /// <summary>The highest format of any <see cref="AgreeOnFormat"/> applied; 0 before the first.</summary>
    public int AgreedFormat => _events.Format;

    internal EventLosses Losses => _events.Archive.Losses;

    /// <summary>Whether a restored state still waits for its <see cref="StateMachine.Restoring.RaiseRevision"/>.</summary>
    public bool IsRaiseDue => _keys.Lost.IsProvisionalAt(_keys.Revision);

    /// <summary>False in a new member, which does not know yet whether its log begins with a backup.</summary>
    public bool HasApplied => Context.Entry.Index.Value > 0;

    /// <summary>The stored <see cref="StateMachine.Restoring.Ancestry"/>; null unless the state comes from a backup.</summary>
    public ulong? Ancestry { get; set; }

    internal RuleContext Context { private get; set; } = null!;

    internal Spaces.PauseTable Pauses { get; set; } = null!;

    internal Schedules.ScheduleTotals Schedules { get; set; } = null!;

    /// <summary>The size of the rows and the events. With that of the keys, it is the size of a space. No rule may depend on it.</summary>
    internal long RowAndEventBytes => _events.Rows.Bytes + _events.Archive.RetainedBytes;

    /// <summary>How many topics there are.</summary>
    public int Topics => _events.TopicCount;

    /// <summary>How many consumer groups all topics have together.</summary>
    public int Groups => _events.GroupCount;

    /// <summary>How many sagas are neither completed nor compensated.</summary>
    public int UnfinishedSagas => SagasOf(SagaStatus.Running) + SagasOf(SagaStatus.Compensating) + SagasOf(SagaStatus.Stuck);

    /// <summary>Whether a topic exists.</summary>
    public bool HasTopic(string topic) => _events.Find(topic) is { Exists: true };

    internal Topic? FindTopic(string topic) => _events.Find(topic);

    internal ConsumerGroup? FindGroup(string topic, string group) => _events.Find(topic)?.Groups.GetValueOrDefault(group);

    internal bool HasActorStore(string name) => _actors.Has(name);

    internal IReadOnlyList<string> SpreadOf(string topic) => _events.Find(topic)?.Spread ?? [];

    internal bool IsIndexed(string topic) => _events.Find(topic) is { Options.IndexByKey: true };

    /// <summary>Whether a consumer group exists.</summary>
    public bool HasGroup(string topic, string group) => FindGroup(topic, group) is not null;

    /// <summary>The last offset of each topic.</summary>
    public IReadOnlyDictionary<string, Offset> LastOffsets() => _events.LastOffsets();

    /// <summary>The last offset of a topic; 0 if it does not exist.</summary>
    public Offset LastOffsetOf(string topic) => new(_events.Find(topic)?.Log.Last ?? 0);

    /// <summary>The position of each consumer group.</summary>
    public IEnumerable<GroupPosition> GroupPositions() => _events.GroupPositions();

    internal Kafka.GroupNames KafkaGroups { get; set; } = null!;

    /// <summary>How many sagas have the given status.</summary>
    public int SagasOf(SagaStatus status) => _sagas.CountOf(status);
}
