using ActorCluster.Sagas;
using ActorCluster.Tests.Seeded;

namespace ActorCluster.Tests.Sagas.Simulation;

/// <summary>
/// The service that all steps call. It keeps its side of the contract: one effect for each idempotency key, and no action after its
/// compensation. Calls and answers are late or lost.
/// </summary>
internal sealed class SimulatedBooks(SeededLoop loop, SagaBug bug)
{
    private readonly Dictionary<string, bool> _answers = [];
    private readonly HashSet<(string Saga, string Step)> _closed = [];

    public HashSet<(string Saga, string Step)> Done { get; } = [];

    /// <summary>In the order in which they were undone.</summary>
    public List<(string Saga, string Step)> Undone { get; } = [];

    public Task<string> DoAsync(SagaStepContext call, CancellationToken cancellationToken) => CallAsync(cancellationToken, () =>
    {
        var key = bug == SagaBug.RepeatsUnderAnotherKey ? $"{call.IdempotencyKey}/{call.Attempt}" : call.IdempotencyKey;
        if (!_answers.TryGetValue(key, out var isDone))
        {
            _answers[key] = isDone = !_closed.Contains((call.SagaId, call.Step)) && loop.Random.Next(12) > 0;
            Demand.That(!isDone || Done.Add((call.SagaId, call.Step)), $"{call.Step} of {call.SagaId} was done twice");
        }

        return isDone;
    });

    public Task<string> UndoAsync(SagaStepContext call, CancellationToken cancellationToken) => CallAsync(cancellationToken, () =>
    {
        var (step, isWilling) = ((call.SagaId, call.Step), loop.Random.Next(12) > 0);
        if (isWilling && _closed.Add(step) && Done.Contains(step))
        {
            Undone.Add(step);
        }

        return isWilling;
    });

    /// <summary>A person sees to it that no late call does a step any more.</summary>
    public void Close(string saga, string step) => _closed.Add((saga, step));

    private Task<string> CallAsync(CancellationToken cancellationToken, Func<bool> book)
    {
        var (answer, luck) = (new TaskCompletionSource<string>(), loop.Random.Next(100));
        cancellationToken.Register(() => answer.TrySetCanceled(cancellationToken));
        loop.After(TimeSpan.FromMilliseconds(loop.Random.Next(luck >= 88 ? 1500 : 60)), () => _ = luck switch
        {
            < 6 => answer.TrySetException(new IOException("busy")),
            < 14 => book(),
            _ => book() ? answer.TrySetResult("1") : answer.TrySetException(new SagaStepFailedException("refused")),
        });
        return answer.Task;
    }
}
