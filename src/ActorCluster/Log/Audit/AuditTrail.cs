using System.Text.Encodings.Web;
using System.Text.Json;
using ActorCluster.Core;
using ActorCluster.Core.Audit;
using ActorCluster.Settings;
using Akka.Event;

namespace ActorCluster.Audit;

/// <summary>
/// Makes one replica's audit records, and writes them to the node's log. Those that commit with no change wait here until
/// <see cref="AuditWriter"/> has stored them. Thread-safe.
/// </summary>
/// <remarks>Its full name is a documented log category.</remarks>
internal sealed class AuditTrail(NodeId node, string space, AuditSettings settings, TimeProvider time, ILoggingAdapter log)
{
    public const int MaxWaitingPerSeries = 1000;

    private const int MaxTextLength = 400;
    private const int MaxDetailsLength = 1000;
    private const long WindowMs = 60_000;

    private static readonly JsonSerializerOptions Json =
        new(JsonSerializerDefaults.Web) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly Lock _gate = new();
    private readonly AuditThrottle _throttle = new(settings.MaxPerMinute);
    private readonly Queue<AuditRecord> _waiting = [];
    private readonly Dictionary<string, int> _waitingBySeries = [];
    private long _lastNumber;
    private long _windowEndMs;

    public event Action? RecordWaits;

    public string Space => space;

    public AuditSettings Settings => settings;

    /// <summary>Whether a record has found no room since the last moment at which none waited.</summary>
    public bool HasOverflowed { get; private set; }

    public AuditRecord Create(AuditCaller caller, AuditedChange change, AuditOutcome outcome, string reason = "") => new(
        new(time.GetUtcNow().ToUnixTimeMilliseconds(), Interlocked.Increment(ref _lastNumber), node.Name),
        caller with { User = Shortened(caller.User), Name = Shortened(caller.Name) },
        change with
        {
            Target = Shortened(change.Target),
            Details = Shortened(change.Details, MaxDetailsLength),
            OperatorReason = Shortened(change.OperatorReason),
        },
        outcome,
        Shortened(reason));

    /// <summary>For a record that is stored already.</summary>
    public void Log(AuditRecord record) => log.Info("audit {0}", JsonSerializer.Serialize(AuditEntry.Of(record, space), Json));

    public void Add(AuditRecord record)
    {
        Log(record);
        lock (_gate)
        {
            var count = _waitingBySeries.GetValueOrDefault(record.Series);
            if (count == MaxWaitingPerSeries)
            {
                HasOverflowed = true;
                return;
            }

            _waitingBySeries[record.Series] = count + 1;
            _waiting.Enqueue(record);
        }

        RecordWaits?.Invoke();
    }

    /// <summary>For a login, a denial or a failure.</summary>
    public void AddThrottled(AuditRecord record)
    {
        EndWindowIfDue();
        lock (_gate)
        {
            if (_throttle.IsIdle)
            {
                _windowEndMs = time.NowMs + WindowMs;
            }

            if (!_throttle.Passes(record))
            {
                return;
            }
        }

        Add(record);
    }

    /// <returns>The rest of the throttle's window; null if none is open.</returns>
    public TimeSpan? EndWindowIfDue()
    {
        List<AuditRecord> sums;
        lock (_gate)
        {
            if (_windowEndMs - time.NowMs is > 0 and var leftMs)
            {
                return TimeSpan.FromMilliseconds(leftMs);
            }

            sums = _throttle.EndWindow();
        }

        sums.ForEach(Add);
        return null;
    }

    public void EndWindowNow()
    {
        List<AuditRecord> sums;
        lock (_gate)
        {
            sums = _throttle.EndWindow();
        }

        sums.ForEach(Add);
    }

    /// <summary>The oldest first.</summary>
    public List<AuditRecord> Waiting(int limit = int.MaxValue)
    {
        lock (_gate)
        {
            return [.. _waiting.Take(limit)];
        }
    }

    public void RemoveOldest(int count)
    {
        lock (_gate)
        {
            for (var i = 0; i < count; i++)
            {
                _waitingBySeries[_waiting.Dequeue().Series]--;
            }

            HasOverflowed &= _waiting.Count > 0;
        }
    }

    /// <summary>Escapes make a text longer, and a huge text should not be escaped.</summary>
    private static string Shortened(string text, int maxLength = MaxTextLength) =>
        PlainText.Cut(PlainText.OneLine(PlainText.Cut(text, maxLength)), maxLength);
}
