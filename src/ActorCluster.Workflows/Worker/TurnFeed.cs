using System.Threading.Channels;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Workers;
using Grpc.Core;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>
/// A worker's stream as the SDK must see it. Each turn gets its whole history, although the node sends only the new part. An early turn
/// appears when its activity has a result. <see cref="TurnNote"/> describes both.
/// </summary>
internal sealed class TurnFeed : IAsyncStreamReader<P.WorkItem>
{
    /// <summary>The worker's limits of concurrency bound this. The SDK runs no task's code on the thread that reads an item.</summary>
    private readonly Channel<P.WorkItem> _items =
        Channel.CreateUnbounded<P.WorkItem>(new() { SingleReader = true, AllowSynchronousContinuations = true });

    private readonly Dictionary<string, P.HistoryEvent[]> _histories = [];
    private readonly IAsyncStreamReader<P.WorkItem> _stream;
    private Task? _receiving;

    public TurnFeed(IAsyncStreamReader<P.WorkItem> stream, int maxTurns, TimeProvider time)
    {
        _stream = stream;
        Early = new(_items.Writer, maxTurns, time);
    }

    public EarlyTurns Early { get; }

    public P.WorkItem Current { get; private set; } = new();

    /// <summary>As in gRPC's own reader, a cancellation ends the whole stream.</summary>
    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        _receiving ??= ReceiveAsync(cancellationToken);
        while (await _items.Reader.WaitToReadAsync(CancellationToken.None).ConfigureAwait(false))
        {
            if (_items.Reader.TryRead(out var item))
            {
                Current = item;
                return true;
            }
        }

        await _receiving.ConfigureAwait(false);
        return false;
    }

    /// <summary>An application's interceptor may change a turn's events in place, for example to decrypt their payloads.</summary>
    private static IEnumerable<P.HistoryEvent> CopiesOf(IEnumerable<P.HistoryEvent> events) => events.Select(each => each.Clone());

    private async Task ReceiveAsync(CancellationToken cancellation)
    {
        try
        {
            while (await _stream.MoveNext(cancellation).ConfigureAwait(false))
            {
                var item = _stream.Current;
                if (item.HealthPing is not null)
                {
                    Early.ForgetExpired();
                }

                if (item.OrchestratorRequest is not { } turn)
                {
                    _items.Writer.TryWrite(item);
                }
                else if (ApplyNote(turn) is { EarlyBasis.IsEmpty: false } note)
                {
                    Early.Prepare(item, note.EarlyBasis);
                }
                else
                {
                    Early.Admit(item);
                }
            }
        }
        finally
        {
            Early.Close();
        }
    }

    /// <summary>Takes the note off a turn, and completes its history.</summary>
    private TurnNote? ApplyNote(P.OrchestratorRequest turn)
    {
        if (!turn.Properties.Remove(WorkerProtocol.TurnNote, out var encoded))
        {
            return null;
        }

        var note = TurnNote.Parser.ParseFrom(Convert.FromBase64String(encoded.StringValue));
        var kept = note.ExtendsKept ? _histories[turn.InstanceId] : [];
        _histories.Remove(turn.InstanceId);
        if (note.Keep)
        {
            _histories[turn.InstanceId] = [.. kept, .. CopiesOf(turn.PastEvents)];
        }

        if (note.ExtendsKept)
        {
            P.HistoryEvent[] whole = [.. CopiesOf(kept), .. turn.PastEvents];
            turn.PastEvents.Clear();
            turn.PastEvents.AddRange(whole);
        }

        foreach (var id in note.Forget)
        {
            _histories.Remove(id);
        }

        return note;
    }
}
