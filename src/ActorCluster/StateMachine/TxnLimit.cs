using ActorCluster.Core.Kv;
using ActorCluster.Kv;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using Google.Protobuf;

namespace ActorCluster.StateMachine;

/// <summary>
/// Enforces <c>actorcluster.requests.max-operations</c> before a transaction enters the log, because applying an entry must not depend on a
/// node's settings. In the log a plain transaction has at most <see cref="KvRules.MaxTxnOperations"/> operations: earlier releases refused
/// a longer one when they applied it, and their logs must give the same state. So a longer one is written as
/// <see cref="LogFormat.LongTxnKind"/>.
/// </summary>
/// <param name="maxOperations">The setting.</param>
/// <param name="execute">Submits a command to the log.</param>
internal sealed class TxnLimit(int maxOperations, Func<ReadOnlyMemory<byte>, CancellationToken, Task<Answer>> execute)
{
    public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation)
    {
        Failure? refusal;
        try
        {
            refusal = maxOperations != KvRules.MaxTxnOperations && CommandBytes.Has(command, Operation.TxnFieldNumber)
                ? Admit(ref command)
                : null;
        }
        catch (Exception cause) when (cause is FormatException or InvalidProtocolBufferException)
        {
            return Task.FromResult(Failures.Invalid(Machine.CommandCodec.NotACommand));
        }

        return refusal is null ? execute(command, cancellation) : Task.FromResult(new Answer { Failure = refusal });
    }

    private Failure? Admit(ref ReadOnlyMemory<byte> command)
    {
        var wire = Command.Parser.ParseFrom(command.Span);
        var hasLong = false;

        // A lower limit does not apply to a saga's step, because a saga that has begun must be able to end.
        var most = wire.Operations[0].AdvanceSaga is null ? maxOperations : Math.Max(maxOperations, KvRules.MaxTxnOperations);
        for (var i = 0; i < wire.Operations.Count; i++)
        {
            if (wire.Operations[i].Txn is not { } request)
            {
                continue;
            }

            var txn = KvTranslation.ToCore(request);
            if (KvRules.Check(txn with { MaxOperations = most }) is { } rejection)
            {
                return Failures.Of(rejection);
            }

            if (KvRules.Check(txn) is not null)
            {
                (wire.Operations[i], hasLong) = (LogFormat.OperationOf(LogFormat.LongTxnKind, request), true);
            }
        }

        command = hasLong ? wire.ToByteArray() : command;
        return null;
    }
}
