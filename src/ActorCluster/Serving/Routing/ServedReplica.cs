using System.Collections.Concurrent;
using Akka.Event;

namespace ActorCluster.Http.Routing;

/// <summary>A replica as the pipeline sees it: its handlers, its limits, and the end of its requests when it stops. Thread-safe.</summary>
internal sealed class ServedReplica
{
    private const int OverheadBytes = 64 * 1024;

    private static readonly TimeSpan StreamsEndWithin = TimeSpan.FromSeconds(1);

    private readonly Replica _replica;
    private readonly ConcurrentDictionary<object, object> _made = new(ReferenceEqualityComparer.Instance);
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _stopped = new();

    public ServedReplica(Replica replica, AccessGate gate)
    {
        Gate = gate;
        _replica = replica;
        EndRequestsAsync().Observe("the ending of requests", replica.Scope.Log);
    }

    public AccessGate Gate { get; }

    public NodeView View => _replica.View;

    public bool IsDefault => _replica.IsDefault;

    public NodeMetrics Metrics => _replica.Metrics;

    public ILoggingAdapter Log => _replica.System.Log;

    public Uploads Uploads => _replica.Node.Uploads;

    public int MaxCommandBytes => _replica.Settings.Requests.MaxBytes;

    /// <summary>The limit for a request: the largest command, and room for what surrounds it.</summary>
    public int MaxBodyBytes => MaxCommandBytes + OverheadBytes;

    /// <summary>Tells long requests that a space's replica has stopped. They end with a status after which clients come back.</summary>
    public CancellationToken Stopping => _stopping.Token;

    /// <summary>Aborts the requests that are left.</summary>
    public CancellationToken Stopped => _stopped.Token;

    /// <summary>Returns the one instance that <paramref name="create"/> makes for this replica.</summary>
    public T Get<T>(Func<Replica, T> create) where T : class =>
        (T)_made.GetOrAdd(create, static (create, replica) => ((Func<Replica, object>)create)(replica), _replica);

    private async Task EndRequestsAsync()
    {
        await _replica.Scope.WhenStopped.ConfigureAwait(false);
        if (_replica.IsDefault)
        {
            await _stopped.CancelAsync().ConfigureAwait(false);
            return;
        }

        _stopped.CancelAfter(StreamsEndWithin);
        await _stopping.CancelAsync().ConfigureAwait(false);
    }
}
