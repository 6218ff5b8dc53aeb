using ActorCluster.Workflows.Items;
using Grpc.Core;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>Passes the stream's items to the SDK, until the worker stops.</summary>
internal sealed class ItemReader(TurnFeed items, HeldWork work, Func<P.WorkItem, Task> giveBack)
    : IAsyncStreamReader<P.WorkItem>
{
    public required WorkerConnection Connection { get; init; }

    public P.WorkItem Current => items.Current;

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        try
        {
            return await ReadAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception ended) when (work.Stopped.IsCancellationRequested && ended is RpcException or ObjectDisposedException)
        {
            // The SDK would open another stream.
            await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(false);
            return false;
        }
        catch (RpcException failure)
        {
            Connection.NoteFailure(failure);
            throw;
        }
    }

    private async Task<bool> ReadAsync(CancellationToken cancellationToken)
    {
        while (await items.MoveNext(cancellationToken).ConfigureAwait(false))
        {
            if (Current.HealthPing is not null)
            {
                work.Stream = Current.CompletionToken;
                Connection.NoteAccepted();
                return true;
            }

            if (!work.IsStopping)
            {
                if (work.Add(Current, items.TakeLive(Current.CompletionToken)) is RunningTurn held && !EarlyTurns.IsFollower(held.Token))
                {
                    held.KeepReceived();
                }

                return true;
            }

            _ = giveBack(Current);
        }

        return false;
    }
}
