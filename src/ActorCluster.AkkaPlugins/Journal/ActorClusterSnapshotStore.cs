using System.Runtime.CompilerServices;
using ActorCluster.ActorStores.Wire;
using ActorCluster.AkkaPlugins.Connections;
using ActorCluster.AkkaPlugins.Journal;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Snapshot;
using Google.Protobuf;

namespace ActorCluster.AkkaPlugins;

/// <summary>The snapshot store. A snapshot travels in parts, so it may be larger than a command.</summary>
internal sealed class ActorClusterSnapshotStore(Config config) : SnapshotStore
{
    private static readonly SnapshotBounds NoSnapshot = new() { MaxTicks = -1 };

    private readonly Connection _connection = SharedConnections.OfActor(Context.System, config);
    private readonly Bodies _bodies = new((ExtendedActorSystem)Context.System);
    private readonly Lanes _lanes = new();
    private readonly ConditionalWeakTable<SnapshotMetadata, SaveSnapshotFailure> _failed = [];

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        _connection.CheckHealthAsync();

    protected override Task<SelectedSnapshot?> LoadAsync(string id, SnapshotSelectionCriteria criteria, CancellationToken cancellation) =>
        _lanes.RunAsync(id, async () =>
        {
            while ((await _connection.ReadSnapshotAsync(id, BoundsOf(criteria), 1)).Piece is { } first)
            {
                if (await ReadRestAsync(id, first, cancellation) is { } body)
                {
                    var metadata = new SnapshotMetadata(id, first.SequenceNr, new DateTime(first.Ticks, DateTimeKind.Utc));
                    return new SelectedSnapshot(metadata, _bodies.Read(body));
                }
            }

            return null;
        });

    protected override async Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellation)
    {
        var (bytes, size, identity) = (_bodies.Write(snapshot).ToByteArray(), _connection.Settings.BatchBytes, Connection.NewIdentity());
        var parts = ((bytes.Length - 1) / size) + 1;
        var pieces = Enumerable.Range(0, parts).Select(i => new SnapshotPiece
        {
            Identity = identity,
            SequenceNr = metadata.SequenceNr,
            Ticks = metadata.Timestamp.Ticks,
            Parts = parts,
            Part = i + 1,
            Data = UnsafeByteOperations.UnsafeWrap(bytes.AsMemory(i * size, Math.Min(size, bytes.Length - (i * size)))),
        });
        await ChangeAsync(metadata.PersistenceId, pieces.Select(piece => new Change { SaveSnapshot = piece }), cancellation);
    }

    /// <summary>
    /// Akka also calls it after a failed save. That drops only the unfinished parts: a whole snapshot with the same sequence number may
    /// be all that the actor has.
    /// </summary>
    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellation)
    {
        var maxTicks = metadata.Timestamp == default ? long.MaxValue : metadata.Timestamp.Ticks;
        var bounds = _failed.Remove(metadata) ? NoSnapshot : BoundsOf(metadata.SequenceNr, maxTicks);
        return ChangeAsync(metadata.PersistenceId, [new Change { DeleteSnapshots = bounds }], cancellation);
    }

    protected override Task DeleteAsync(string id, SnapshotSelectionCriteria criteria, CancellationToken cancellation) =>
        ChangeAsync(id, [new Change { DeleteSnapshots = BoundsOf(criteria) }], cancellation);

    protected override bool ReceivePluginInternal(object message) =>
        message is SaveSnapshotFailure failure && _failed.TryAdd(failure.Metadata, failure);

    private static SnapshotBounds BoundsOf(long sequenceNr, long maxTicks) =>
        new() { MinSequenceNr = sequenceNr, MaxSequenceNr = sequenceNr, MaxTicks = maxTicks };

    private static SnapshotBounds BoundsOf(SnapshotSelectionCriteria criteria) => new()
    {
        MinSequenceNr = criteria.MinSequenceNr,
        MaxSequenceNr = criteria.MaxSequenceNr,
        MinTicks = criteria.MinTimestamp?.Ticks ?? 0,
        MaxTicks = criteria.MaxTimeStamp.Ticks,
    };

    private Task ChangeAsync(string id, IEnumerable<Change> changes, CancellationToken cancellation) => _lanes.RunAsync([id], async () =>
    {
        cancellation.ThrowIfCancellationRequested();
        var previous = (await _connection.ReadSnapshotAsync(id, NoSnapshot, 0)).LastWrite;
        foreach (var change in changes)
        {
            cancellation.ThrowIfCancellationRequested();
            (change.Id, change.Write, change.Previous) = (id, Connection.NewIdentity(), previous);
            await _connection.Writes.WriteAsync(change);
            previous = change.Write;
        }
    });

    /// <returns>Null if the snapshot was deleted or replaced meanwhile.</returns>
    private async Task<Body?> ReadRestAsync(string id, SnapshotPiece first, CancellationToken cancellation)
    {
        using var bytes = new MemoryStream();
        bytes.Write(first.Data.Span);
        for (var part = 2; part <= first.Parts; part++)
        {
            cancellation.ThrowIfCancellationRequested();
            var piece = (await _connection.ReadSnapshotAsync(id, BoundsOf(first.SequenceNr, first.Ticks), part)).Piece;
            if (piece?.Identity != first.Identity)
            {
                return null;
            }

            bytes.Write(piece.Data.Span);
        }

        return Body.Parser.ParseFrom(bytes.GetBuffer(), 0, (int)bytes.Length);
    }
}
