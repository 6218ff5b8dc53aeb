using ActorCluster.Core.Sagas.Rows;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Sagas;

/// <summary>
/// Which signals and events sagas receive. A step keeps the first one that fits, also before the saga has reached that step: a reply that
/// overtakes the answer to its request is not lost.
/// </summary>
internal sealed class SagaInbox(IStore store)
{
    /// <summary>The most that one event may add to all its listeners: each writes the data to the log again, as a step's output.</summary>
    private const long MaxDeliveredBytes = 64 << 20;

    /// <summary>Data of this size cost about as much as a waiting saga, and reach any number of them.</summary>
    private const int SmallBytes = 1 << 10;

    private const string Missed = "missed";

    public bool HasListeners(string topic) => store.Count(SagaTables.Listening, new StoreKey().Text(topic)) > 0;

    public static Rejection? Check(SignalSaga signal, SagaState saga)
    {
        var signals = saga.Flow?.Plan.Subscriptions.Where(each => each.Topic.Length == 0).ToList() ?? [];
        if (signals.Find(each => each.Name == signal.Name) is not { } wanted)
        {
            var known = signals.Count == 0 ? "it has none" : $"there are: {string.Join(", ", signals.Select(each => each.Name))}";
            return new(RejectionReason.Invalid, $"saga '{saga.Id}' has no signal '{signal.Name}'; {known}");
        }

        if (saga.Flow!.MessageOf(wanted.Step) is { } earlier)
        {
            return earlier.Data.Span.SequenceEqual(signal.Data.Span)
                ? null
                : new(RejectionReason.Conflict, $"saga '{saga.Id}' has received the signal '{signal.Name}' already, with other data");
        }

        return Awaited(saga).Contains(wanted)
            ? null
            : new(RejectionReason.Conflict, $"saga '{saga.Id}' no longer waits for the signal '{signal.Name}'");
    }

    /// <summary>The saga after a signal or an event; the same object if no step wants it. It keeps the data without a copy.</summary>
    public static SagaState Receive(SagaState saga, (string Topic, string Name, string Key) subject, ReadOnlyMemory<byte> data, long now)
    {
        foreach (var wanted in Awaited(saga).Where(each => (each.Topic, each.Name, each.Key) == subject))
        {
            saga = SagaRules.Note(saga, new SagaHistoryEntry(now, wanted.Step, 1, false, "received", "")) with
            {
                Flow = saga.Flow! with { Inbox = [.. saga.Flow.Inbox, new SagaMessage(wanted.Step, data)] },
            };
        }

        return saga;
    }

    /// <summary>Notes an event that was not delivered, once for each step; the same object if that adds nothing.</summary>
    public static SagaState Miss(SagaState saga, (string Topic, string Name, string Key) subject, string why, long now)
    {
        foreach (var wanted in Awaited(saga).Where(each => (each.Topic, each.Name, each.Key) == subject))
        {
            if (!saga.History.Any(entry => entry.Step == wanted.Step && entry.Outcome == Missed))
            {
                saga = SagaRules.Note(saga, new SagaHistoryEntry(now, wanted.Step, 1, false, Missed, why));
            }
        }

        return saga;
    }

    /// <summary>Why an event of this size cannot be delivered to its listeners; null if it can.</summary>
    public string? ProblemWith((string Topic, string Type, string Key) subject, long bytes) =>
        bytes > SmallBytes && CountOf(subject) is var count && bytes * count > MaxDeliveredBytes
            ? $"an event of {bytes} bytes is too large for {count} sagas: "
                + $"publish one of at most {Math.Max(SmallBytes, MaxDeliveredBytes / count)} bytes"
            : null;

    /// <summary>The ids of the sagas that want an event.</summary>
    public IEnumerable<string> ListenersOf((string Topic, string Type, string Key) subject) =>
        CountOf(subject) > 0 && KeyOf(subject) is var key
            ? store.RowsWithPrefix(SagaTables.Listeners, key).Select(row => SagaTables.IdOf(row.Key.AsSpan(key.Span.Length)))
            : [];

    /// <summary>Keeps the index of listeners right when a saga changes.</summary>
    public void Replace(SagaState? before, SagaState after)
    {
        if (after.Flow is not { Plan.Subscriptions.Count: > 0 })
        {
            return;
        }

        List<(string, string, string)> earlier = [.. before is null ? [] : Events(before)], later = [.. Events(after)];
        foreach (var subject in earlier.Except(later))
        {
            store.Delete(SagaTables.Listeners, KeyOf(subject).Raw(SagaTables.KeyOf(after.Id)));
            Count(subject, -1);
        }

        foreach (var subject in later.Except(earlier))
        {
            store.Put(SagaTables.Listeners, KeyOf(subject).Raw(SagaTables.KeyOf(after.Id)), []);
            Count(subject, 1);
        }
    }

    private static StoreKey KeyOf((string Topic, string Type, string Key) subject) =>
        new StoreKey().Text(subject.Topic).Text(subject.Type).Text(subject.Key);

    private long CountOf((string, string, string) subject) => store.Count(SagaTables.Listening, KeyOf(subject));

    private void Count((string Topic, string, string) subject, int change)
    {
        store.AddCount(SagaTables.Listening, KeyOf(subject), change);
        store.AddCount(SagaTables.Listening, new StoreKey().Text(subject.Topic), change);
    }

    private static IEnumerable<(string, string, string)> Events(SagaState saga) =>
        Awaited(saga).Where(each => each.Topic.Length > 0).Select(each => (each.Topic, each.Name, each.Key));

    private static IEnumerable<SagaSubscription> Awaited(SagaState saga)
    {
        if (saga.Flow is not { } flow || saga is not ({ Status: SagaStatus.Running } or { Status: SagaStatus.Stuck, Flow.Open.Count: > 0 }))
        {
            return [];
        }

        var served = saga.History.Where(entry => entry.Outcome is "succeeded" or "skipped").Select(entry => entry.Step)
            .Concat(flow.Inbox.Select(message => message.Step)).ToHashSet();
        return flow.Plan.Subscriptions.Where(each => !served.Contains(each.Step));
    }
}
