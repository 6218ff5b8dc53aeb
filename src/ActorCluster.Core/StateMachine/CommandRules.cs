using ActorCluster.Core.ActorStores;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Machine;

/// <summary>
/// Rules for combining operations in one command. Each operation is checked against the state before the command, so no operation may
/// depend on another's outcome.
/// </summary>
internal static class CommandRules
{
    /// <summary>Returns why the operations cannot form one command, or null if they can.</summary>
    public static Rejection? Check(IReadOnlyList<Operation> operations)
    {
        if (operations.Count == 0)
        {
            return new(RejectionReason.Invalid, "a command needs at least one operation");
        }

        if (operations.Count == 1)
        {
            return null;
        }

        if (operations.Any(operation => operation is ChangeActors))
        {
            return new(RejectionReason.Invalid, "changes of persistent actors are refused one by one, so they need a command of their own");
        }

        if (KvRules.CheckTogether([.. operations.OfType<KvOperation>()]) is { } duplicate)
        {
            return duplicate;
        }

        var subjects = new HashSet<string>();
        foreach (var operation in operations)
        {
            if (SubjectOf(operation) is { } subject && !subjects.Add(subject))
            {
                return new(RejectionReason.Invalid, $"one command cannot do two things to {subject}: send two commands");
            }
        }

        return null;
    }

    private static string? SubjectOf(Operation operation) => operation switch
    {
        RuleOperation rule => rule.Subject,
        AuthOperation => "users and roles",
        SagaOperation saga => $"saga '{saga.Id}'",
        FetchGroup fetch => $"group '{fetch.Group}' of topic '{fetch.Topic}'",
        AcknowledgeGroup acknowledge => $"group '{acknowledge.Group}' of topic '{acknowledge.Topic}'",
        _ => null,
    };
}
