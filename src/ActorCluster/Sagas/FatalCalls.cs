using System.Collections.Concurrent;
using System.Text;
using ActorCluster.Core;
using ActorCluster.Core.Sagas;
using Akka.Event;

namespace ActorCluster.Sagas;

/// <summary>
/// Holds back steps in C# during which this process keeps ending, by a stack overflow for example. Such a call leaves no trace in the log,
/// so each leader would repeat it at once, and no node would live long enough for a person to step in. A repeated call has a file while it
/// runs, with one byte for each process that has begun it. Safe for use by many threads at once.
/// </summary>
/// <remarks>
/// The calls beside a fatal one cannot be told from it. So none of them fails: each gets a pause of another length, and the harmless ones
/// end in between.
/// </remarks>
internal sealed class FatalCalls(string folder, SagaWarnings warnings, TimeProvider time, ILoggingAdapter log)
{
    private const int EndsToPause = 2;
    private const double FirstPauseSeconds = 30;
    private const double LongestPauseSeconds = 600;

    private static readonly TimeSpan ForgetAfter = TimeSpan.FromDays(1);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, DateTimeOffset> _pausedUntil = [];

    /// <summary>How often earlier processes have ended during each call; null before the folder is read.</summary>
    private Dictionary<string, long>? _ends;
    private bool _hasWarned;

    /// <summary>Notes a call that was taken over, until the result is disposed of or the call is canceled.</summary>
    /// <exception cref="BreakerOpenException">The call must wait, which uses no attempt.</exception>
    public IDisposable? Begin(SagaStepContext step, CancellationToken cancellation) =>
        step.IsTakenOver ? Begin(step.Saga!, step.IdempotencyKey, cancellation) : null;

    /// <summary>Notes a look at a saga that was taken over. It runs the conditions of a definition, and reads its state.</summary>
    /// <exception cref="BreakerOpenException">The saga must wait.</exception>
    public IDisposable BeginDecision(SagaState saga, CancellationToken cancellation) =>
        Begin(saga, $"{saga.Id}/{saga.History.Count}/decision", cancellation);

    private Mark Begin(SagaState saga, string key, CancellationToken cancellation)
    {
        var id = StableId.Of(Encoding.UTF8.GetBytes($"{key}@{saga.StartedUnixMs}"));
        var file = Path.Combine(folder, $"{id:x16}");
        var ends = EndsDuring(file);
        if (ends >= EndsToPause && _pausedUntil.GetOrAdd(file, _ => Pause(saga, ends)) is var until && until > time.GetUtcNow())
        {
            throw new BreakerOpenException($"step {key}", until);
        }

        Use(() => File.WriteAllBytes(file, new byte[ends + 1]));
        return new Mark(() => Use(() => File.Delete(file)), cancellation);
    }

    private DateTimeOffset Pause(SagaState saga, long ends)
    {
        var longest = Math.Min(FirstPauseSeconds * Math.Pow(4, ends - EndsToPause), LongestPauseSeconds);
        var pause = TimeSpan.FromSeconds(longest * (1 - (Random.Shared.NextDouble() / 2)));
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

    private long EndsDuring(string file)
    {
        lock (_gate)
        {
            if (_ends is null)
            {
                _ends = [];
                Use(ReadFolder);
            }

            return _ends.GetValueOrDefault(file);
        }
    }

    /// <summary>A file stays behind if another leader has finished its call.</summary>
    private void ReadFolder()
    {
        foreach (var file in Directory.CreateDirectory(folder).GetFiles())
        {
            if (DateTime.UtcNow - file.LastWriteTimeUtc > ForgetAfter)
            {
                file.Delete();
            }
            else
            {
                _ends![Path.Combine(folder, file.Name)] = file.Length;
            }
        }
    }

    private void Use(Action files)
    {
        try
        {
            files();
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            if (!Interlocked.Exchange(ref _hasWarned, true))
            {
                log.Warning("A saga step that ends this process may go unnoticed: {0}", cause.Message);
            }
        }
    }

    /// <summary>It is removed once: a canceled call that runs on must not remove the file of the next attempt.</summary>
    private sealed class Mark : IDisposable
    {
        private readonly CancellationTokenRegistration _cancellation;
        private readonly Action _remove;

        public Mark(Action remove, CancellationToken cancellation) => (_remove, _cancellation) = (remove, cancellation.Register(remove));

        public void Dispose()
        {
            if (_cancellation.Unregister())
            {
                _remove();
            }
        }
    }
}
