namespace ActorCluster.Core.Sagas;

/// <summary>Applies a <see cref="TimeShift"/> to sagas. A saga's start time is part of its identity, so it stays.</summary>
internal static class SagaTimes
{
    private const int PageSize = 100;

    public static void Shift(SagaStore sagas, TimeShift shift)
    {
        string? next = null;
        do
        {
            var page = sagas.Ask(new SagasQuery(null, PageSize) { IsNewestFirst = true, After = next }).Result!;
            foreach (var saga in page.Sagas.Where(saga => saga.ChangedUnixMs > shift.ToUnixMs))
            {
                sagas.Move(saga, Shift(saga, shift));
            }

            next = page.Next;
        }
        while (next is not null);
    }

    private static SagaState Shift(SagaState saga, TimeShift shift)
    {
        return saga with
        {
            ChangedUnixMs = shift.ToUnixMs,
            History = [.. saga.History.Select(entry => entry with { AtUnixMs = shift.OfStamp(entry.AtUnixMs) })],
            DueUnixMs = DueOf(saga.Step, saga.DueUnixMs),
            Flow = saga.Flow is { } flow
                ? flow with { Open = [.. flow.Open.Select(open => open with { DueUnixMs = DueOf(open.Step, open.DueUnixMs) })] }
                : null,
        };

        long DueOf(int step, long dueUnixMs) =>
            shift.OfDeadline(dueUnixMs, saga.History.LastOrDefault(entry => entry.Step == step && SetsDeadline(entry))?.AtUnixMs ?? 0);
    }

    private static bool SetsDeadline(SagaHistoryEntry entry) => entry.Outcome is "retry" or "refused" or "waiting";
}
