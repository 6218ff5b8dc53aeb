using System.Collections.Concurrent;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>The items that the SDK has received and not yet responded to, and the stream that they come from. Thread-safe.</summary>
internal sealed class HeldWork
{
    /// <summary>By completion token. The value is null for a turn or an entity's batch.</summary>
    private readonly ConcurrentDictionary<string, RunningActivity?> _items = [];

    private volatile string _stream = "";
    private volatile bool _isStopping;
    private long _received;

    /// <summary>The token of the stream's last ping; empty while there is no stream.</summary>
    public string Stream { get => _stream; set => _stream = value; }

    public bool IsStopping { get => _isStopping; set => _isStopping = value; }

    /// <summary>Canceled when the worker has stopped. That ends its stream, although the host stops the SDK only later.</summary>
    public CancellationTokenSource Stopped { get; } = new();

    /// <summary>How many items have arrived so far.</summary>
    public long Received => Interlocked.Read(ref _received);

    public bool IsEmpty => _items.IsEmpty;

    /// <summary>Whether the cluster awaits the response to any item.</summary>
    public bool IsAwaited => _items.Any(item => item.Value is not { Cancellation.IsCancellationRequested: true });

    public List<RunningActivity> Activities => [.. _items.Select(item => item.Value).OfType<RunningActivity>()];

    public void Add(P.WorkItem item)
    {
        _items[item.CompletionToken] = item.ActivityRequest is null ? null : new(item);
        Interlocked.Increment(ref _received);
    }

    public void Remove(string token)
    {
        _items.TryRemove(token, out var activity);
        activity?.End();
    }

    /// <summary>Null unless the item is an activity.</summary>
    public RunningActivity? Find(string token) => _items.GetValueOrDefault(token);

    public void Cancel(string token) => Find(token)?.Cancel();
}
