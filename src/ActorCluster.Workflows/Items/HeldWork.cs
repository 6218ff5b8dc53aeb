using System.Collections.Concurrent;
using ActorCluster.Workflows.Values;
using ActorCluster.Workflows.Worker;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Items;

/// <summary>The items that the SDK has received and not yet responded to, and the stream that they come from. Thread-safe.</summary>
internal sealed class HeldWork
{
    /// <summary>By completion token. Tokens are unique only within a space, so each worker has its own table.</summary>
    private readonly ConcurrentDictionary<string, HeldItem> _items = [];

    private volatile string _stream = "";
    private volatile bool _isStopping;
    private long _received;

    public HeldWork() => Stalls = new(_items.ContainsKey);

    public LateStalls Stalls { get; }

    /// <summary>The token of the stream's last ping; empty while there is no stream.</summary>
    public string Stream { get => _stream; set => _stream = value; }

    public bool IsStopping { get => _isStopping; set => _isStopping = value; }

    /// <summary>Canceled when the worker has stopped. That ends its stream, although the host stops the SDK only later.</summary>
    public CancellationTokenSource Stopped { get; } = new();

    /// <summary>How many items have arrived so far.</summary>
    public long Received => Interlocked.Read(ref _received);

    public bool IsEmpty => _items.IsEmpty;

    /// <summary>Whether the cluster awaits the response to any item.</summary>
    public bool IsAwaited => _items.Any(item => item.Value is not RunningActivity { Cancellation.IsCancellationRequested: true });

    public List<RunningActivity> Activities => [.. _items.Select(item => item.Value).OfType<RunningActivity>()];

    /// <summary>The item to which a request responds; null if it is no response.</summary>
    public static string? TokenOf(object request) => request switch
    {
        P.OrchestratorResponse turn => turn.CompletionToken,
        P.ActivityResponse activity => activity.CompletionToken,
        P.EntityBatchResult batch => batch.CompletionToken,
        P.AbandonOrchestrationTaskRequest turn => turn.CompletionToken,
        P.AbandonActivityTaskRequest activity => activity.CompletionToken,
        P.AbandonEntityTaskRequest batch => batch.CompletionToken,
        _ => null,
    };

    /// <param name="item">The item.</param>
    /// <param name="live">The live execution's turn, if one takes it.</param>
    public HeldItem Add(P.WorkItem item, RunningTurn? live = null)
    {
        var token = item.CompletionToken;
        Interlocked.Increment(ref _received);
        return _items[token] = item switch
        {
            { OrchestratorRequest: { } turn } => live ?? new RunningTurn(token, turn),
            { ActivityRequest: { } activity } => new RunningActivity(token, activity),
            { EntityRequestV2: { } batch } => new RunningBatch(token, batch),
            _ => new HeldItem(token),
        };
    }

    /// <summary>An item is new here only if the application has replaced the worker's channel, and with it our lower interceptor.</summary>
    public HeldItem Hold(P.WorkItem item) => Find(item.CompletionToken) ?? Add(item);

    public void Remove(string token) => _items.TryRemove(token, out _);

    public HeldItem? Find(string token) => _items.GetValueOrDefault(token);

    /// <summary>The item whose ticket the SDK has passed to a runner as its input.</summary>
    public T Redeem<T>(object? ticket)
        where T : HeldItem => (T)_items[((RawValue)ticket!).Text!];

    public void Cancel(string token) => (Find(token) as RunningActivity)?.Cancel();
}
