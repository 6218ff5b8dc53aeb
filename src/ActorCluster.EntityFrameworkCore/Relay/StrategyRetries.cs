using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>One retry by an execution strategy.</summary>
/// <param name="Failures">The strategy's own list, which it clears when it begins other work.</param>
/// <param name="Number">From 1.</param>
internal sealed record Retry(IReadOnlyList<Exception> Failures, int Number)
{
    /// <summary>A synchronous strategy leaves its last retry in the caller's flow, so an earlier one may be another strategy's.</summary>
    public bool Follows(Retry? earlier) => earlier is null || earlier.Failures != Failures || Number > earlier.Number;
}

/// <summary>
/// Learns of retries from EF Core's diagnostic event. A strategy raises it in the asynchronous flow that then runs the next attempt. The
/// strategy may belong to any context, so all of EF Core's listeners are observed, for the life of the process.
/// </summary>
internal sealed class StrategyRetries : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    private readonly AsyncLocal<Retry?> _latest = new();

    private StrategyRetries() => DiagnosticListener.AllListeners.Subscribe(this);

    public static StrategyRetries Instance { get; } = new();

    /// <summary>The latest retry in the calling flow; null if there was none, or if its strategy has begun other work.</summary>
    public Retry? Latest => _latest.Value is { Failures.Count: > 0 } retry ? retry : null;

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == DbLoggerCategory.Name)
        {
            value.Subscribe(this, name => name == CoreEventId.ExecutionStrategyRetrying.Name);
        }
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value.Value is ExecutionStrategyEventData { ExceptionsEncountered: var failures })
        {
            _latest.Value = new(failures, failures.Count);
        }
    }

    /// <summary>A diagnostic listener reports no errors.</summary>
    public void OnError(Exception error) => throw new UnreachableException(null, error);

    /// <summary>A listener that ends removes its subscriptions itself.</summary>
    public void OnCompleted()
    {
    }
}
