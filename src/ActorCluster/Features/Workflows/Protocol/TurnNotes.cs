using System.Globalization;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Workers;
using ActorCluster.Core.Records;
using ActorCluster.Core.Workflows;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Protocol;

/// <summary>Converts the items of a stream whose worker has asked for a <see cref="TurnNote"/> with each turn.</summary>
/// <param name="service">The node's workflows.</param>
/// <param name="header">The value with which the worker has asked.</param>
internal sealed class TurnNotes(WorkflowService service, string header)
{
    public KeptHistories Kept { get; } =
        new(maxLongWeight: long.TryParse(header, NumberStyles.None, CultureInfo.InvariantCulture, out var bytes) ? bytes : 0);

    /// <summary>Converts the items of one <see cref="LeasedWorkQuery"/>. An early turn goes before its activity.</summary>
    public IEnumerable<P.WorkItem> ToWire(IReadOnlyList<LeasedItem> items)
    {
        var turnsLeft = items.Count(item => item.Kind == WorkKind.Turn || item.NextTurn is not null);
        foreach (var item in items)
        {
            if (item.NextTurn is { } early)
            {
                yield return OfEarlyTurn(early, isLast: --turnsLeft == 0);
            }

            yield return item.Kind == WorkKind.Turn ? OfTurn(item, new(), isLast: --turnsLeft == 0) : HistoryEvents.ToWire(item);
        }
    }

    /// <summary>The worker counts the turn's time on from the moment of sending, so its own clock does not matter.</summary>
    private P.WorkItem OfEarlyTurn(LeasedItem turn, bool isLast)
    {
        var history = new RecordWriter();
        turn.History!.Write(history);
        var start = turn.New[0] with { AtUnixMs = Math.Max(turn.New[0].AtUnixMs, service.Time.GetUtcNow().ToUnixTimeMilliseconds()) };
        return OfTurn(turn with { New = [start] }, new() { EarlyBasis = ByteString.CopyFrom(history.Written.Span) }, isLast);
    }

    private P.WorkItem OfTurn(LeasedItem turn, TurnNote note, bool isLast)
    {
        note.ExtendsKept = turn.ExtendsKept;
        note.Keep = Kept.Note(turn);
        note.MayStayLive = Kept.HasRoomForLive(turn.Id) && !service.Settings.ReplaysEveryTurn;
        if (isLast)
        {
            note.Forget.AddRange(Kept.Trim());
        }

        var wire = HistoryEvents.ToWire(turn);
        wire.OrchestratorRequest.Properties[WorkerProtocol.TurnNote] = Value.ForString(note.ToByteString().ToBase64());
        return wire;
    }
}
