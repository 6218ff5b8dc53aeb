using System.Diagnostics;
using ActorCluster.ActorStores.Wire;
using ActorCluster.Client;

namespace ActorCluster.AkkaPlugins.Connections;

/// <summary>
/// Sends the changes that wait as one request, and so as one entry of the log. An actor adds its next change when the last one is
/// answered, so a busy actor takes turns with the others.
/// </summary>
internal sealed class WriteQueue(ConnectionSettings settings, Func<Changes, Task<Outcomes>> send)
{
    private const int MaxRequests = 2;

    /// <summary>A small change can be much work: a deletion reads from the disk.</summary>
    private const int MaxChanges = 512;

    private readonly Queue<Waiting> _waiting = [];
    private int _requests;

    /// <exception cref="ActorClusterException">The change was refused, or got no answer.</exception>
    public Task WriteAsync(Change change)
    {
        SurrogateCheck.Checked(change.Id);
        var waiting = new Waiting(change, change.CalculateSize(), new(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_waiting)
        {
            _waiting.Enqueue(waiting);
            if (_requests == MaxRequests)
            {
                return waiting.Done.Task;
            }

            _requests++;
        }

        _ = SendWaitingAsync();
        return waiting.Done.Task;
    }

    private async Task SendWaitingAsync()
    {
        while (TakeBatch() is { Count: > 0 } batch)
        {
            try
            {
                var outcomes = await send(new Changes { Store = settings.Store, Items = { batch.Select(each => each.Change) } });
                for (var i = 0; i < batch.Count; i++)
                {
                    batch[i].Answer(outcomes.Items[i]);
                }
            }
            catch (Exception failure)
            {
                batch.ForEach(each => each.Done.TrySetException(failure));
                if (failure is ActorClusterException { Code: ErrorCodes.Unavailable or ErrorCodes.OutcomeUnknown })
                {
                    FailOverdue(failure.Message);
                }
            }
        }
    }

    /// <summary>In an outage each batch takes the whole timeout, and the last of many actors would wait for all of them.</summary>
    private void FailOverdue(string reason)
    {
        lock (_waiting)
        {
            while (_waiting.TryPeek(out var next) && Stopwatch.GetElapsedTime(next.Since) > settings.Timeout)
            {
                _waiting.Dequeue().Done.SetException(new ActorClusterException(ErrorCodes.Unavailable, reason));
            }
        }
    }

    private List<Waiting> TakeBatch()
    {
        List<Waiting> batch = [];
        lock (_waiting)
        {
            var room = settings.BatchBytes;
            while (_waiting.TryPeek(out var next) && (batch.Count == 0 || next.Bytes <= room) && batch.Count < MaxChanges)
            {
                batch.Add(_waiting.Dequeue());
                room -= next.Bytes;
            }

            _requests -= batch.Count == 0 ? 1 : 0;
        }

        return batch;
    }

    private sealed record Waiting(Change Change, int Bytes, TaskCompletionSource Done)
    {
        public long Since { get; } = Stopwatch.GetTimestamp();

        public void Answer(Outcome outcome)
        {
            if (outcome.Code.Length == 0)
            {
                Done.SetResult();
            }
            else
            {
                Done.SetException(new ActorClusterException(outcome.Code, outcome.Message));
            }
        }
    }
}
