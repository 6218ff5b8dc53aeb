using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows;

namespace ActorCluster.Core.Legacy.Workflows;

/// <summary>A step's commit up to format 11: conditions and writes on single keys, and events to publish.</summary>
internal sealed record Format11Commit(
    IReadOnlyList<KeyCompare> Conditions, IReadOnlyList<Put> Puts, IReadOnlyList<DeleteRange> Deletes, IReadOnlyList<Publish> Batches)
    : WorkflowCommit
{
    public IReadOnlyList<RequireStreamVersion> StreamConditions { get; init; } = [];

    public override IReadOnlyList<Operation> PartsIn(INestedCommands commands) =>
    [
        new RequireKeys(Conditions), new Txn([], [.. Puts, .. Deletes], []) { MaxOperations = int.MaxValue }, .. StreamConditions,
        .. Batches,
    ];

    public void Write(RecordWriter writer)
    {
        writer.List(Conditions, static (to, condition) =>
        {
            to.Bytes(condition.Keys.Key.Span);
            to.Numbers((long)condition.Target, (long)condition.Result, condition.Number);
            to.Bytes(condition.Value.Span);
        });
        writer.List(Puts, static (to, put) =>
        {
            to.Bytes(put.Key.Span);
            to.Bytes(put.Value.Span);
            to.Number(put.Lease);
        });
        writer.List(Deletes, static (to, delete) => to.Bytes(delete.Keys.Key.Span));

        // A stream's condition is stored as a batch without events, which no commit can have otherwise.
        var conditions = StreamConditions.Select(each => new Publish(each.Topic, [])
        {
            ExpectedVersions = [new(each.Key, each.Version)],
            ExpectedLast = each.LastOffset is { } offset ? new(offset) : null,
        });
        List<Publish> batches = [.. Batches, .. conditions];
        writer.List(batches, static (to, batch) => to.Bytes(PublishCoding.Encode(batch).Span));
    }

    /// <summary>Copies the events, because a topic keeps its latest ones in memory.</summary>
    public static Format11Commit Read(ref CompactReader reader) => WithStreamConditions(new(
        reader.List(static (ref from) => new KeyCompare(
            KeyRange.Single(from.Bytes()), (CompareTarget)from.Number(), (CompareResult)from.Number(), from.Number(), from.Bytes())),
        reader.List(static (ref from) => new Put(from.Bytes(), from.Bytes(), from.Number())),
        reader.List(static (ref from) => new DeleteRange(KeyRange.Single(from.Bytes()))),
        reader.List(static (ref from) => PublishCoding.Decode(from.Bytes().ToArray()))));

    private static Format11Commit WithStreamConditions(Format11Commit stored) => stored with
    {
        Batches = [.. stored.Batches.Where(batch => batch.Events.Count > 0)],
        StreamConditions =
        [
            .. from batch in stored.Batches
               where batch.Events.Count == 0
               from check in batch.ExpectedVersions
               select new RequireStreamVersion(batch.Topic, check.Key, check.Version) { LastOffset = batch.ExpectedLast?.Value },
        ],
    };
}
