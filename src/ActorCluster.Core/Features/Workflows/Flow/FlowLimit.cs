using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Flow;

/// <summary>The activity, or with <see cref="WorkKind.Turn"/> the workflow, that a limit is for. The SDKs ignore a name's case.</summary>
internal readonly record struct LimitId(WorkKind Kind, string UpperName)
{
    public static LimitId Of(WorkKind kind, string name) => new(kind, name.ToUpperInvariant());

    /// <summary>Null for work that no limit holds: a workflow's later turns, and the batches of entities.</summary>
    public static LimitId? Of(WorkItem item) => item.Kind == WorkKind.Activity || item.NeedsSlot ? Of(item.Kind, item.Name) : null;

    public StoreKey Encode() => new StoreKey().Raw([(byte)Kind]).Text(UpperName);
}

/// <summary>The part of a limit that holds work back.</summary>
internal enum LimitHold
{
    Pause,
    Concurrency,
    Rate,
    KeyConcurrency,
    KeyRate,
}

/// <summary>The limit of an activity or a workflow: what workers declare, and what an operator has put over that.</summary>
internal sealed record FlowLimit(WorkKind Kind, string Name)
{
    public LimitSettings Declared { get; init; } = LimitSettings.None;

    public LimitSettings Overrides { get; init; } = LimitSettings.None;

    public bool IsPaused { get; init; }

    public LimitId Id => LimitId.Of(Kind, Name);

    public LimitSettings Effective => Overrides.Over(Declared);

    public bool IsEmpty => Effective == LimitSettings.None && !IsPaused;

    public static IEnumerable<FlowLimit> All(IStoreReader store) =>
        store.Rows(WorkflowTables.Limits, [], []).Select(row => FieldCoding.Decode(row.Value, Read));

    /// <summary>Null if work with this key may begin now.</summary>
    public LimitHold? HoldOf(IStoreReader store, string key, long nowUnixMs) =>
        HoldOfAll(store, nowUnixMs) ?? LimitUsage.Load(store, Id, key).HoldBy(Effective, nowUnixMs);

    /// <summary>Null unless the limit holds back the work of all keys.</summary>
    public LimitHold? HoldOfAll(IStoreReader store, long nowUnixMs) =>
        IsPaused ? LimitHold.Pause : LimitUsage.Load(store, Id, key: null).HoldBy(Effective, nowUnixMs);

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new RecordWriter();
        writer.Octet((byte)Kind);
        writer.Text(Name);
        Declared.Write(writer);
        Overrides.Write(writer);
        writer.Flag(IsPaused);
        return writer.Written;
    }

    private static FlowLimit Read(ref CompactReader reader) => new(reader.Choice<WorkKind>(), reader.Text())
    {
        Declared = LimitSettings.Read(ref reader),
        Overrides = LimitSettings.Read(ref reader),
        IsPaused = reader.Flag(),
    };
}
