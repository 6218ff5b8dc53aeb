using System.Collections.Concurrent;
using System.Text;
using ActorCluster.Client.Values;
using ActorCluster.Core;
using ActorCluster.Core.Sagas;
using Akka.Event;

namespace ActorCluster.Sagas.Calls;

/// <summary>
/// Holds back steps in C# during which this process keeps ending, by a stack overflow for example. Such a call leaves no trace in the log,
/// so each leader would repeat it at once, and no node would live long enough for a person to step in. A repeated call is in the
/// <see cref="CallNotes"/> while it runs. Safe for use by many threads at once.
/// </summary>
/// <remarks>
/// The calls beside a fatal one cannot be told from it. So none of them fails: each gets a pause of another length, and the harmless ones
/// end in between.
/// </remarks>
internal sealed class FatalCalls(Func<Stream> openNotes, SagaWarnings warnings, TimeProvider time, ILoggingAdapter log)
{
    private const int EndsToPause = 2;

    private static readonly Backoff Pauses = new(TimeSpan.FromSeconds(30), TimeSpan.FromMinutes(10), Factor: 4);

    private readonly ConcurrentDictionary<ulong, DateTimeOffset> _pausedUntil = [];
    private object? _opening;
    private CallNotes? _notes;
    private bool _hasWarned;

    /// <summary>Notes a call that was taken over, until the result is disposed of or the call is canceled.</summary>
    /// <exception cref="BreakerOpenException">The call must wait, which uses no attempt.</exception>
    public IDisposable? Begin(SagaStepContext step, CancellationToken cancellation) =>
        step.IsTakenOver ? Begin(step.Saga!, step.IdempotencyKey, cancellation) : null;

    /// <summary>Notes a look at a saga that was taken over. It runs the conditions of a definition, and reads its state.</summary>
    /// <exception cref="BreakerOpenException">The saga must wait.</exception>
    public IDisposable BeginDecision(SagaState saga, CancellationToken cancellation) =>
        Begin(saga, $"{saga.Id}/{saga.History.Count}/decision", cancellation);

    public void Close() => _notes?.Close();

    private Cleanup Begin(SagaState saga, string key, CancellationToken cancellation)
    {
        var id = StableId.Of(Encoding.UTF8.GetBytes($"{key}@{saga.StartedUnixMs}"));
        var notes = LazyInitializer.EnsureInitialized(ref _notes, ref _opening, () => new CallNotes(openNotes, time, WarnOnce));
        var ends = notes.EndsDuring(id);
        if (ends >= EndsToPause && _pausedUntil.GetOrAdd(id, _ => Pause(saga, ends)) is var until && until > time.GetUtcNow())
        {
            throw new BreakerOpenException($"step {key}", until);
        }

        var slot = notes.Add(id);
        return new Cleanup(() => notes.Remove(slot), cancellation);
    }

    private DateTimeOffset Pause(SagaState saga, long ends)
    {
        var pause = Pauses.After(ends - EndsToPause + 1) * (1 - (Random.Shared.NextDouble() / 2));
        log.Warning(
            "Saga {0}: this process has ended {1} times while it repeated step '{2}', so the step waits {3} s. "
                + "If it is the cause, deploy a mended one, or cancel the saga or skip the step",
            saga.Id, ends, saga.Steps[saga.Step], (int)pause.TotalSeconds);
        warnings.Show(
            $"this process keeps ending during step '{saga.Steps[saga.Step]}' of saga definition '{saga.Definition}', "
                + "so the step is held back: the node's log names the sagas",
            pause);
        return time.GetUtcNow() + pause;
    }

    private void WarnOnce(Exception cause)
    {
        if (!Interlocked.Exchange(ref _hasWarned, true))
        {
            log.Warning("A saga step that ends this process may go unnoticed: {0}", cause.Message);
        }
    }
}
