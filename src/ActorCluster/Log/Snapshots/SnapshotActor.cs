using ActorCluster.Core.Raft;
using Akka.Actor;

namespace ActorCluster.Snapshots;

/// <summary>
/// /user/raft/snapshots: writes, receives and loads this member's snapshots, on a dispatcher whose threads may block. A snapshot that
/// cannot be written is given up, and the next one is tried when it is due.
/// </summary>
internal sealed class SnapshotActor : UntypedActor
{
    private readonly ISnapshotFolder _folder;
    private readonly SnapshotDisk _disk;
    private readonly KeptSnapshots _kept;
    private readonly SnapshotWriter _writer;
    private readonly CatchUpDownload _catchUp;
    private readonly RepairDownload _repair;

    public SnapshotActor(ISnapshotFolder folder, Func<long>? freeBytes, Func<LogIndex>? logBase)
    {
        var log = LogScope.LoggerOf(Context);
        var events = new EventFiles(folder);
        _folder = folder;
        _disk = new(folder, freeBytes, log);
        _kept = new(folder, events, _disk, log);
        _writer = new(folder, events, _disk, logBase);
        _catchUp = new(folder, _kept, _disk, PruneEvents, log);
        _repair = new(folder, _kept, _disk, log);
    }

    public static Props Props(ISnapshotFolder folder, Func<long>? freeBytes = null, Func<LogIndex>? logBase = null) =>
        Akka.Actor.Props.Create(() => new SnapshotActor(folder, freeBytes, logBase)).WithDispatcher(BlockingThreads.Dispatcher);

    protected override void PreStart() => _disk.Try("parts of snapshots could not be deleted", new SnapshotFiles(_folder).ForgetParts);

    protected override void PostStop()
    {
        _writer.GiveUp();
        _catchUp.Interrupt();
        _repair.End();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case SnapshotMessage.LoadNewest newest:
                Sender.Tell(_kept.LoadNewest(newest.OlderThan, newest.AllowsLostEvents));
                break;
            case SnapshotMessage.Load load:
                Sender.Tell(_kept.Load(load.Info));
                break;
            case SnapshotMessage.FileEvents filing:
                Sender.Tell(new SnapshotMessage.EventsFiled(_kept.FileEvents(filing)));
                break;
            case SnapshotMessage.Begin begin:
                Begin(begin);
                break;
            case SnapshotMessage.Block or SnapshotMessage.End when !_writer.IsWriting:
                // The sender was told of the failure already.
                break;
            case SnapshotMessage.Block block:
                Sender.Tell(_writer.TryAppend(block.Bytes) ? new SnapshotMessage.BlockWritten() : new SnapshotMessage.Ended(false));
                break;
            case SnapshotMessage.End:
                End();
                break;
            case SnapshotMessage.GiveUp(var checkpoint):
                _disk.Try("a checkpoint could not be released", () => checkpoint?.Dispose());
                _writer.GiveUp();
                Sender.Tell(new SnapshotMessage.Ended(false) { IsUnwanted = true });
                break;
            case SnapshotMessage.Store store:
                Store(store);
                break;
            case SnapshotMessage.Fetched fetched:
                Take(fetched);
                break;
            case SnapshotMessage.FetchEnded:
                _repair.End();
                break;
            case SnapshotMessage.Prune(var held):
                Prune(held);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Begin(SnapshotMessage.Begin begin)
    {
        if (!_writer.TryBegin(begin))
        {
            Sender.Tell(new SnapshotMessage.Ended(false));
        }
    }

    private void End()
    {
        var written = _writer.Complete();
        if (written is not null)
        {
            _catchUp.ForgetChecks();
            Announce(written);
        }

        Sender.Tell(new SnapshotMessage.Ended(written is not null));
    }

    private void Store(SnapshotMessage.Store store)
    {
        if (_catchUp.Store(store.Chunk) is { } outcome)
        {
            Context.Parent.Tell(outcome);
        }

        Sender.Tell(_catchUp.ReplyTo(store));
    }

    private void Take(SnapshotMessage.Fetched fetched)
    {
        var reply = _repair.Take(fetched);
        if (reply is SnapshotMessage.Loaded { Info: { } loaded })
        {
            Announce(loaded);
        }

        Sender.Tell(reply);
    }

    private void Announce(SnapshotInfo written)
    {
        _kept.AddWhole(written.Id);
        Context.Parent.Tell(new SnapshotMessage.Written(written));
    }

    private void Prune(SnapshotId held)
    {
        _catchUp.GiveUpThrough(held.Last.Index);
        _kept.Prune(held);
        if (!_repair.IsActive)
        {
            _disk.Try("the lists of a transfer could not be deleted", () => ReceivedBatches.ForgetThrough(_folder, held.Last.Index.Value));
        }

        PruneEvents();
    }

    private void PruneEvents() => _kept.PruneEvents([.. _catchUp.Files, .. _repair.Files]);
}
