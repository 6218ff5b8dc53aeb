using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Client.Values;
using ActorCluster.Sagas;

namespace ActorCluster.Hosting.Testing.Faults;

/// <summary>
/// Injects the faults of a plan, and records them. A repeat follows at once and in place, so it uses neither an attempt nor a back-off,
/// and the test's clock sees one longer call.
/// </summary>
internal sealed class SeededInjector(FaultPlan plan) : FaultInjector
{
    private readonly AsyncLocal<Run?> _current = new();
    private readonly ConcurrentDictionary<string, bool> _injected = [];
    private volatile bool _hasRunWork;

    public override bool IsInRun => _current.Value is { HasEnded: false };

    public bool HasRunWork => _hasRunWork;

    /// <summary>Sorted, and without duplicates, because the order and the number of occurrences depend on timing.</summary>
    public IReadOnlyList<string> Injected => [.. _injected.Keys.Order(StringComparer.Ordinal)];

    public override bool RepeatsDecision(string name)
    {
        _hasRunWork = true;
        var first = new Run(new(name, Attempt: 1), number: 1);
        if (!plan.Repeats(first.Work, first.Number))
        {
            return false;
        }

        Record(first, "was dropped, as after a conflict");
        return true;
    }

    public override async Task<T> RunAsync<T>(RepeatableWork work, Func<bool, Task<T>> run, CancellationToken cancellation)
    {
        _hasRunWork = true;
        for (var number = 1; ; number++)
        {
            var current = new Run(work, number) { IsRepeated = () => plan.Repeats(work, number) && CanRepeat() };
            _current.Value = current;
            try
            {
                // In the caller's context: the code of a test may depend on its framework's synchronization context.
                var result = await run(number > 1);
                if (current.HasEnded || !current.IsRepeated())
                {
                    return result;
                }

                Record(current, "succeeded, and was repeated");
            }
            catch (Exception) when (current.IsDropped)
            {
                Record(current, "succeeded, and was repeated");
            }
            catch (Exception failure) when (current is { HasSeenLoss: true, HasEnded: false } && !IsVerdict(failure) && CanRepeat())
            {
                // The outage that took the response also takes the report of this failure.
                Record(current, "then failed, and was repeated");
            }
            finally
            {
                current.HasEnded = true;
            }
        }

        bool CanRepeat() => !cancellation.IsCancellationRequested && work.IsRecorded?.Invoke() != true;
    }

    public override void EndRun()
    {
        var run = _current.Value!;
        run.HasEnded = true;
        run.IsDropped = run.IsRepeated();
        if (run.IsDropped)
        {
            throw new OperationCanceledException("the test's fault mode has dropped this run before its commit, as a crash would");
        }
    }

    public override async Task<T> WriteAsync<T>(string call, Func<Task<T>> send, Func<Task<T>>? resend)
    {
        var run = _current.Value!;
        var write = run.BeginWrite();
        T response;
        try
        {
            response = await send().ConfigureAwait(false);
        }
        catch (ActorClusterException)
        {
            run.ForgetWrite(write);
            throw;
        }

        if (!plan.Loses(run.Work, run.Number, write))
        {
            return response;
        }

        (response as IDisposable)?.Dispose();
        var loss = $"lost the response of write {write} ({call.Split('?')[0]})";
        if (resend is not null)
        {
            Record(run, $"{loss}, and the client sent it again");
            return await resend().ConfigureAwait(false);
        }

        run.HasSeenLoss = true;
        Record(run, $"{loss}, and got an {nameof(OutcomeUnknownException)}");
        throw new OutcomeUnknownException($"the write was done, but the test's fault mode has {loss}");
    }

    public void RecordRestore()
    {
        _hasRunWork = true;
        _injected["the cluster was restored from a backup, and the lost work was repeated"] = true;
    }

    /// <summary>Code that takes an unknown outcome for a final failure has a bug, which a repeat would hide.</summary>
    private static bool IsVerdict(Exception failure) => failure is SagaStepFailedException or UnprocessableEventException;

    private void Record(Run run, string fault)
    {
        var attempt = run.Work.Attempt > 1 ? $"attempt {run.Work.Attempt}, " : "";
        _injected[FaultPlan.WithoutIds($"{run.Work.Name}: {attempt}run {run.Number} {fault}")] = true;
    }

    /// <summary>One run of application code. Tasks that the code leaves behind keep this object, but get no faults after its end.</summary>
    private sealed class Run(RepeatableWork work, int number)
    {
        private int _writes;

        public RepeatableWork Work => work;

        public int Number => number;

        /// <summary>Whether a success is to be dropped.</summary>
        public Func<bool> IsRepeated { get; init; } = () => false;

        public bool IsDropped { get; set; }

        public bool HasSeenLoss { get; set; }

        public bool HasEnded { get; set; }

        /// <summary>Writes are numbered when they begin, because parallel ones end in any order.</summary>
        public int BeginWrite() => Interlocked.Increment(ref _writes);

        /// <summary>A refused write gives its number back, because the number of conflicts in a race depends on timing.</summary>
        public void ForgetWrite(int write) => Interlocked.CompareExchange(ref _writes, write - 1, write);
    }
}
