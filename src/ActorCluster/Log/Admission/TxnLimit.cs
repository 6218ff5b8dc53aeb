using ActorCluster.Core.Formats;
using ActorCluster.Core.Kv;
using ActorCluster.Machine.Wire;
using ActorCluster.StateMachine;

namespace ActorCluster.Admission;

/// <summary>
/// Enforces <c>actorcluster.requests.max-operations</c> before a transaction enters the log, because applying an entry must not depend on a
/// node's settings. In the log a plain transaction has at most <see cref="KvRules.MaxTxnOperations"/> operations: earlier releases refused
/// a longer one when they applied it, and their logs must give the same state. So a longer one is written as
/// <see cref="LogKind.LongTxn"/>.
/// </summary>
/// <param name="maxOperations">The setting.</param>
/// <param name="execute">Submits a command to the log.</param>
internal sealed class TxnLimit(int maxOperations, Func<ParsedCommand, CancellationToken, Task<Answer>> execute)
{
    public Task<Answer> ExecuteAsync(ParsedCommand command, CancellationToken cancellation)
    {
        if (maxOperations == KvRules.MaxTxnOperations || !command.Has(Operation.TxnFieldNumber))
        {
            return execute(command, cancellation);
        }

        // A lower limit does not apply to a saga's step, because a saga that has begun must be able to end.
        var isStep = command.Operations[0].Value is Core.Sagas.AdvanceSaga;
        var most = isStep ? Math.Max(maxOperations, KvRules.MaxTxnOperations) : maxOperations;
        foreach (var operation in command.Operations)
        {
            if (operation.Value is Txn txn && KvRules.Check(txn with { MaxOperations = most }) is { } rejection)
            {
                return Task.FromResult(new Answer { Failure = Failures.Of(rejection) });
            }
        }

        var admitted = command.Operations.Any(IsLong)
            ? command.WithKinds(each => IsLong(each) ? LogKind.LongTxn : each.Kind.Number)
            : command;
        return execute(admitted, cancellation);
    }

    private static bool IsLong(ParsedOperation operation) => operation.Value is Txn txn && KvRules.Check(txn) is not null;
}
