using System.Text.Encodings.Web;
using System.Text.Json;
using ActorCluster.Core.Events;
using ActorCluster.Core.Sagas;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels.Sources;

/// <summary>
/// The sagas that differ from what a table has seen. Positions are entries of the log. Quick moves of a saga come as one.
/// </summary>
internal sealed class SagaSource(string definition, ReadModelParts parts) : ChangeSource(parts)
{
    /// <summary>The mark of tables that have taken the deletion of a saga.</summary>
    public const long HasDeletions = -1;

    /// <summary>The state machine reads ended sagas from its disk, and applies nothing meanwhile.</summary>
    private const int MaxSagas = 1000;

    private static readonly JsonSerializerOptions Json = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private SagaFollower? _follower;

    /// <summary>Whether a change is of another saga than the previous version under its ID.</summary>
    public static bool IsOfAnother(Change change, Event? previous) =>
        !change.IsDeletion && previous is not null && !StartOf(previous).SequenceEqual(StartOf(change.Event));

    public override async Task<long> HeadAsync(Checkpoint at) => (await Parts.ReadAsync<SagaHead>(new SagaHeadQuery())).Result.Index.Value;

    public override async Task<ChangeBatch> NextAsync(ReadModelTable table, int maxChanges)
    {
        var at = table.Record.At;
        _follower ??= new SagaFollower(definition == ModelSource.AllSagas ? null : definition, table.Seen!.Stamps());
        var (found, answer) = await Parts.ReadAsync<SagaChanges>(new SagaChangesQuery(_follower, Math.Min(maxChanges, MaxSagas)));
        _follower = found.IsLost ? null : _follower;
        at = found.Sagas.Any(each => each.Saga is null) ? at with { Mark = HasDeletions } : at;
        var changes = found.Sagas.Select(
            each => new Change(EventOf(each.Id, each.Saga), each.Stamp, at) { IsDeletion = each.Saga is null });
        var hasMore = found.IsLost || found.Left > 0;
        return new ChangeBatch([.. changes], hasMore ? at : at with { Position = answer.Applied.Value }, hasMore) { Left = found.Left };
    }

    /// <summary>Whether the live tables of a read model have a saga that is deleted.</summary>
    /// <param name="next">Its new tables. The sagas in them need no look.</param>
    /// <param name="last">The batch that completes those.</param>
    public async Task<bool> IsAnyDeletedAsync(ReadModelTable next, ChangeBatch last)
    {
        var name = next.Record.Name;
        var live = Parts.Store.Use(database => ModelRecord.Find(database, name) is null ? [] : new SeenVersions(name, database).Keys());
        foreach (var id in live.Except(next.Seen!.Stamps().Keys).Except(last.Changes.Select(change => change.Event.Key)))
        {
            // Another node, which is ahead of this one, may write the live tables.
            if (await IsMissingAsync(id, Consistency.Local) && await IsMissingAsync(id, Consistency.Linearizable))
            {
                return true;
            }
        }

        return false;

        async Task<bool> IsMissingAsync(string id, Consistency level) =>
            (await Parts.Replica.ReadAsync(new SagaQuery(id), level, CancellationToken.None)).Result is null;
    }

    public override void Dispose() => _follower?.Close();

    protected override async Task<bool?> ContainsAsync(Checkpoint at) =>
        (await Parts.CatchUpAsync(Consistency.Local)).Applied.Value < at.Position ? null : true;

    /// <summary>The input and the outputs, which can have a field of the same name, come before the saga's own.</summary>
    private static ReadOnlySpan<byte> StartOf(Event saga)
    {
        var field = saga.Data.Span[saga.Data.Span.LastIndexOf("\"startedUnixMs\":"u8)..];
        return field[..field.IndexOf((byte)',')];
    }

    private Event EventOf(string id, SagaState? saga) => saga is null ? new Event(Offset.Zero, 0, "delete", id, default) : new Event(
        new Offset(saga.History.Count),
        saga.ChangedUnixMs,
        saga.Status.ToString().ToLowerInvariant(),
        id,
        JsonSerializer.SerializeToUtf8Bytes(Parts.JsonOfSaga(saga), Json));
}
