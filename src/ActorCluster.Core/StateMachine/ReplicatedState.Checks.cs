using ActorCluster.Core.ActorStores;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.StateMachine;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Machine;

/// <content>Checks and decides all operations of a command on the state before it, so that applying them cannot fail.</content>
internal sealed partial class ReplicatedState
{
    private (Operation[] Prepared, Rejection? Rejection) Prepare(IReadOnlyList<Operation> operations)
    {
        var prepared = new Operation[operations.Count];
        if (CommandRules.Check(operations) is { } rejection)
        {
            return (prepared, rejection);
        }

        EventCommandRules eventRules = default;
        Rejection? unlessRepeat = null;
        for (var i = 0; i < prepared.Length; i++)
        {
            if (i > 0)
            {
                eventRules.Note(prepared[i - 1]);
            }

            if (Prepare(operations[i], eventRules, out prepared[i]) is { } refused)
            {
                // Since a commit's first copy was applied, the lease of its put may have ended, and its workflow exists.
                if (operations[0] is not RequireKeys || RepeatRules.Unchecked(operations[i]) is not { } writes)
                {
                    return (prepared, unlessRepeat ?? refused);
                }

                prepared[i] = writes;
                unlessRepeat = refused;
            }

            if (i > 0 && prepared[i - 1] is AdvanceSaga { NeedsTxn: true } && prepared[i] is DecidedTxn { Succeeded: false })
            {
                return (prepared, SagaRules.TxnFailed);
            }
        }

        MarkPublishesOfHandler(prepared);
        return (prepared, DecideTogether(prepared, out var isRepeat) ?? (isRepeat ? null : unlessRepeat));
    }

    private static void MarkPublishesOfHandler(Operation[] prepared)
    {
        if (prepared is not [_, RequireDelivery, ..])
        {
            return;
        }

        for (var i = 0; i < prepared.Length; i++)
        {
            if (prepared[i] is Publish publish)
            {
                prepared[i] = publish with { IsAppliedOnce = true };
            }
        }
    }

    /// <summary>A repeat is recognized before conditions are checked, because its first copy has usually made them false.</summary>
    private Rejection? DecideTogether(Operation[] prepared, out bool isRepeat)
    {
        isRepeat = false;
        if (!_events.Earlier.SkipsRepeatCheck && RepeatRules.AppliesTo(prepared)
            && RepeatRules.Decide(prepared, _events, NowUnixMs, out isRepeat) is { } conflict)
        {
            return conflict;
        }

        for (var i = 0; i < prepared.Length; i++)
        {
            if (prepared[i] is RequireKeys required)
            {
                if (!isRepeat && required.Check(_kv) is { } failed)
                {
                    return failed;
                }

                prepared[i] = new DecidedTxn(Succeeded: !isRepeat, []);
            }
            else if (isRepeat && prepared[i] is StartSaga start)
            {
                prepared[i] = new RepeatedStart(start.Id);
            }
        }

        return null;
    }

    private Rejection? Prepare(Operation operation, in EventCommandRules eventRules, out Operation prepared)
    {
        prepared = operation;
        switch (operation)
        {
            case AuthOperation auth:
                return AuthRules.Check(Auth, auth);
            case KvOperation keys:
                var rejection = _kv.Prepare(keys, out var decided);
                prepared = decided;
                return rejection;
            case EventOperation events:
                var conflict = eventRules.Decide(events, out var decidedEvent);
                prepared = decidedEvent;
                return conflict ?? _events.Check(decidedEvent, NowUnixMs);
            case SagaOperation sagas:
                return _sagas.Check(sagas, Applied.Term);
            case ChangeActors actors:
                return Names.Check("store", actors.Store);
            case RuleOperation rule:
                return rule.Check(Context);
            case AgreeOnFormat or RequireKeys or AuditChanges:
                return null;
            default:
                throw new ArgumentOutOfRangeException(nameof(operation), operation, "no part of the state knows it");
        }
    }
}
