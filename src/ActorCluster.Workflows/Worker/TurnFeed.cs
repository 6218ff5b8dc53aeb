using System.Collections.Concurrent;
using System.Threading.Channels;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Workers;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Live;
using Grpc.Core;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>
/// A worker's stream as the SDK must see it. Each turn gets its whole history or a live execution, although the node sends only the new
/// part. An early turn appears when its activity has a result. <see cref="TurnNote"/> describes both.
/// </summary>
internal sealed class TurnFeed : IAsyncStreamReader<P.WorkItem>
{
    /// <summary>The worker's limits of concurrency bound this. The SDK runs no task's code on the thread that reads an item.</summary>
    private readonly Channel<P.WorkItem> _items =
        Channel.CreateUnbounded<P.WorkItem>(new() { SingleReader = true, AllowSynchronousContinuations = true });

    private readonly Dictionary<string, KeptHistory> _histories = [];

    /// <summary>The turns of live executions that the SDK has not read yet, by completion token.</summary>
    private readonly ConcurrentDictionary<string, RunningTurn> _live = [];

    private readonly IAsyncStreamReader<P.WorkItem> _stream;
    private Task? _receiving;

    public TurnFeed(IAsyncStreamReader<P.WorkItem> stream, int maxTurns, TimeProvider time, TimeProvider? ofCluster = null)
    {
        _stream = stream;
        Early = new(_items.Writer, maxTurns, time);
        First = new(Early, ofCluster ?? time);
    }

    public EarlyTurns Early { get; }

    public FirstTurns First { get; }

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

    /// <summary>The turn of the live execution that takes an item; null for none.</summary>
    public RunningTurn? TakeLive(string token) => _live.TryRemove(token, out var turn) ? turn : null;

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

                if (item.OrchestratorRequest is null)
                {
                    _items.Writer.TryWrite(item);
                }
                else if (ApplyNote(item) is { EarlyBasis.IsEmpty: false } note)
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
    private TurnNote? ApplyNote(P.WorkItem item)
    {
        var turn = item.OrchestratorRequest;
        if (!turn.Properties.Remove(WorkerProtocol.TurnNote, out var encoded))
        {
            return null;
        }

        First.Note(turn);
        var note = TurnNote.Parser.ParseFrom(Convert.FromBase64String(encoded.StringValue));
        var kept = note.ExtendsKept ? _histories[turn.InstanceId] : note.Keep ? new KeptHistory() : null;

        // An instance whose last turn was elsewhere, or long ago, is not likely to get its next one here soon.
        if (kept?.Complete(item, mayBeLive: note is { MayStayLive: true, ExtendsKept: true, Keep: true }) is { } live)
        {
            _live[item.CompletionToken] = live;
        }

        _histories.Remove(turn.InstanceId);
        if (note.Keep)
        {
            _histories[turn.InstanceId] = kept!;
        }

        foreach (var id in note.Forget)
        {
            _histories.Remove(id);
        }

        return note;
    }
}
