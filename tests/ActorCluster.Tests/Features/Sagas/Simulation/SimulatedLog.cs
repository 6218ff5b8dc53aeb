using ActorCluster.Core;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Sagas;
using ActorCluster.Machine;
using ActorCluster.Sagas;
using ActorCluster.Tests.Seeded;
using Answer = ActorCluster.Machine.Wire.Answer;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Tests.Sagas.Simulation;

/// <summary>A bug that is planted in the commands of sagas, or in the news of them, to see that it is found.</summary>
public enum SagaBug
{
    None,
    DeposedLeaderMoves,
    ForgetsUnknownOutcomes,
    TimerIsEarly,
    TimerIsLost,
    TimeoutOvertakesSignal,
    IgnoresPivot,
    IgnoresLimits,
    ParentIsNotWoken,
    RepeatsUnderAnotherKey,
    AnnouncesStuckTwice,
}

/// <summary>
/// The log as sagas see it: commands are late, lost, or applied without an answer. Each new leader starts from a snapshot.
/// </summary>
internal sealed class SimulatedLog(SeededLoop loop, SagaBug bug)
{
    /// <summary>Applies the same entries, and never passes through a snapshot.</summary>
    private readonly ReplicatedState _twin = new();
    private ReplicatedState _state = new();

    public Term Term { get; private set; }

    public Action<SagaTouched>? Touched { get; set; }

    /// <summary>Each time that a saga has come to an end from another status, in order.</summary>
    public List<(string Saga, SagaStatus Status)> Ends { get; } = [];

    public IReadOnlyList<SagaState> Sagas => ((SagasQueryResult)_state.Ask(new SagasQuery(null, int.MaxValue)).Result!).Sagas;

    public static byte[] Snapshot(ReplicatedState state)
    {
        using var cursor = state.BeginSnapshot();
        using var bytes = new MemoryStream();
        while (cursor.Next() is { } block)
        {
            bytes.Write(block.Span);
        }

        return bytes.ToArray();
    }

    public QueryResult Ask(Query query) => _state.Ask(query).Result!;

    public void NextTerm()
    {
        var (bytes, loader) = (Snapshot(_state), new StateLoader());
        Demand.That(bytes.SequenceEqual(Snapshot(_twin)), $"a state that was read from a snapshot has gone another way");
        for (var at = 0; !loader.IsComplete;)
        {
            var next = bytes.AsMemory(at, loader.Needed);
            at += next.Length;
            loader.Take(next);
        }

        (_state, Term) = (loader.State, new Term(Term.Value + 1));
    }

    /// <summary>The log for the leader of a term; without one, for clients.</summary>
    public IReplica For(Term? leader) => new Replica(this, loop, leader);

    private Answer Apply(ReadOnlyMemory<byte> bytes, Term? leader)
    {
        Demand.That(CommandCodec.TryDecode(bytes, out var command, out var error), $"{error}");
        command = command! with { Operations = [.. command.Operations.Select(Plant)] };
        var id = new EntryId(Term, _state.Applied.Index.Next);
        var move = command.Operations[0] as AdvanceSaga;
        var before = move is null ? null : Ask(new SagaQuery(move.Id)) as SagaQueryResult;
        var result = _state.Apply(id, command);
        if (move is not null && result is { Rejection: null, Results: [SagaAdvanced advanced, ..] })
        {
            CheckEnd(before!.Saga, move, advanced.Saga!);
        }

        _twin.Apply(id, command);
        Demand.That(
            result.Rejection is not null || (leader ?? Term) == Term, $"a deposed leader has moved a saga: {command.Operations[0]}");
        var moved = (command.Operations[0] as SagaOperation)?.Id ?? "";
        foreach (var saga in result.Changes.Sagas.Where(saga => bug != SagaBug.ParentIsNotWoken || !moved.StartsWith($"{saga}:")))
        {
            Touched?.Invoke(new SagaTouched(saga) { Term = Term, IsOver = !_state.IsSagaUnderWay(saga) });
        }

        return AnswerTranslation.ToWire(id, _state.Revision, result);
    }

    private void CheckEnd(SagaState before, AdvanceSaga move, SagaState after)
    {
        var foreseen = SagaEnd.After(before, move) is { } ended ? SagaJson.Summary(ended).ToJsonString() : null;
        var applied = after.IsEnded && after.Status != before.Status ? SagaJson.Summary(after).ToJsonString() : null;
        if (applied is not null)
        {
            Ends.Add((after.Id, after.Status));
        }

        Demand.That(foreseen == applied, $"the end event of {move} says {foreseen}, and the state says {applied}");
    }

    private Operation Plant(Operation operation) => (bug, operation) switch
    {
        (SagaBug.DeposedLeaderMoves, AdvanceSaga move) => move with { Term = 0 },
        (SagaBug.TimeoutOvertakesSignal, AdvanceSaga { Outcome: StepOutcome.Failed { Error: "no signal came in time" } } move) =>
            move with { Seen = null },
        (SagaBug.ForgetsUnknownOutcomes, AdvanceSaga { Outcome: StepOutcome.Failed failed } move) =>
            move with { Outcome = failed with { MayHaveHappened = false } },
        (SagaBug.TimerIsEarly or SagaBug.TimerIsLost, AdvanceSaga { Outcome: StepOutcome.Waiting { For: SagaWait.Timer } wait } move) =>
            move with { Outcome = wait with { UntilUnixMs = bug == SagaBug.TimerIsLost ? 0 : wait.UntilUnixMs - 200 } },
        (SagaBug.IgnoresPivot, StartSaga { Plan: { } plan } start) => start with { Plan = plan with { Pivot = null } },
        (SagaBug.IgnoresLimits, StartSaga { Plan: { } plan } start) => start with { Plan = plan with { Limit = 0, KeyLimit = 0 } },
        (SagaBug.AnnouncesStuckTwice, Core.Events.Publish { Events: [{ Type: "saga.stuck" } stuck] } publish) =>
            publish with { Events = [stuck, stuck] },
        _ => operation,
    };

    private sealed class Replica(SimulatedLog log, SeededLoop loop, Term? leader) : IReplica
    {
        public NodeId Name => new("n1");

        public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken)
        {
            var (answer, luck) = (new TaskCompletionSource<Answer>(), loop.Random.Next(100));
            if (luck < 6)
            {
                Soon(() => answer.TrySetResult(Failures.Of(luck < 2 ? Code.Unavailable : Code.OutcomeUnknown, "the leader is not heard")));
            }

            if (luck >= 3)
            {
                loop.After(TimeSpan.FromMilliseconds(loop.Random.Next(luck < 15 ? 900 : 20)), () =>
                {
                    var result = log.Apply(command, leader);
                    Soon(() => answer.TrySetResult(result));
                });
            }

            return answer.Task;
        }

        public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken)
        {
            var answer = new TaskCompletionSource<ReadAnswer>();
            Soon(() =>
            {
                var (result, rejection) = log._state.Ask(query);
                var read = new ReadAnswer(result, rejection, level.Consistency, log.Term, log._state.Applied.Index, 0, Name);
                var isLost = leader is not null && loop.Random.Next(50) == 0;
                Soon(() => _ = isLost ? answer.TrySetException(new ReadUnavailableException("no majority")) : answer.TrySetResult(read));
            });
            return answer.Task;
        }

        private void Soon(Action action) => loop.After(TimeSpan.FromMilliseconds(loop.Random.Next(8)), action);
    }
}
