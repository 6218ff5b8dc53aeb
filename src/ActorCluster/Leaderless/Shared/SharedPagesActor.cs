using ActorCluster.Core.Shared;
using Akka.Actor;
using Akka.DistributedData;
using Akka.Event;
using Microsoft.Data.Sqlite;

namespace ActorCluster.Shared;

/// <summary>
/// /user/shared/data/pages: gives out and takes in the pages of a <see cref="SharedTransfer"/>. It reads the file, which has every write
/// that this node has confirmed, in the order of the keys.
/// </summary>
internal sealed class SharedPagesActor(string path, IActorRef replicator) : UntypedActor
{
    private readonly ILoggingAdapter _log = Context.GetLogger();

    public static Props Props(string path, IActorRef replicator) =>
        Akka.Actor.Props.Create(() => new SharedPagesActor(path, replicator)).WithDispatcher(BlockingThreads.Dispatcher);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case SharedFetch fetch:
                WithFile(file => Sender.Tell(new SharedPage(file.ReadPage(fetch.After))));
                break;
            case SharedPage page:
                WithFile(file => Merge([.. file.Lacking(page.Rows).Select(row => (row.Key, SharedState.Read(row.State)))]));
                break;
            case IUpdateResponse { Request: Merging merging } response:
                merging.Count(response is UpdateSuccess);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Merge(List<(string Key, SharedState State)> states)
    {
        var merging = new Merging(Sender, states.Count + 1);
        states.ForEach(each => replicator.Tell(SharedPeers.Merge(each.Key, each.State, merging)));
        merging.Count(isStored: true);
    }

    private void WithFile(Action<SharedFile> use)
    {
        try
        {
            using var file = new SharedFile(path);
            use(file);
        }
        catch (Exception cause) when (cause is SqliteException or FormatException)
        {
            _log.Error(cause, "Shared data cannot be copied from or to {0}. {1}", path, SharedFile.Remedy);
            Sender.Tell(new SharedCopied(IsDone: false));
        }
    }

    /// <summary>A page whose states are on their way to the disk.</summary>
    private sealed class Merging(IActorRef asker, int left)
    {
        private bool _hasFailed;

        public void Count(bool isStored)
        {
            _hasFailed |= !isStored;
            if (--left == 0)
            {
                asker.Tell(new SharedCopied(!_hasFailed));
            }
        }
    }
}
