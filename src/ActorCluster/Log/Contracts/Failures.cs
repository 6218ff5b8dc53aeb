using ActorCluster.Core;
using ActorCluster.Core.Kv;
using ActorCluster.Machine.Wire;

namespace ActorCluster;

/// <summary>The failures that a node returns, in one place. Each has a code and a message that says what happened and what to do.</summary>
internal static class Failures
{
    internal const string TxnTooLong = $"{KvRules.TxnTooLong}; split it, or raise actorcluster.requests.max-operations";

    internal static Answer NoLeader(TimeSpan waited, string? advice = null) => Of(
        Failure.Types.Code.Unavailable,
        $"no leader was known for {waited.TotalSeconds:0.###} s: nothing was applied; " + (advice
            ?? "repeat it once a majority of the members runs, "
            + "or at another node if this one is cut off or its disk fails (see 'actorcluster status')"));

    internal static Answer NoMajority(TimeSpan waited) => Of(
        Failure.Types.Code.Unavailable,
        $"no majority of the members answered for {waited.TotalSeconds:0.###} s: nothing was written; "
        + "repeat it once a majority of the members runs");

    internal static Answer Unready() => Of(
        Failure.Types.Code.Unavailable,
        "this node has not read its log yet: nothing was applied; repeat it later, or ask another node");

    internal static Answer SupersededBySnapshot() => Of(
        Failure.Types.Code.OutcomeUnknown,
        "this node was brought up to date by a snapshot, which does not say what became of the command: "
        + "it may or may not be applied; read before repeating it");

    internal static Answer TimedOut(TimeSpan waited, string? space = null) => Of(
        Failure.Types.Code.OutcomeUnknown,
        $"the command was not confirmed{(space is null ? "" : $" by the replicas of space '{space}'")} "
        + $"within {waited.TotalSeconds:0.###} s: it may or may not be applied later; read before repeating it");

    internal static Answer TooLarge(int bytes, int maxBytes) => Of(
        Failure.Types.Code.TooLarge,
        $"the command has {bytes} bytes; actorcluster.requests.max-bytes allows {maxBytes}");

    internal static Answer TooMany(int maxWaiting, long maxWaitingBytes) => Of(
        Failure.Types.Code.TooManyRequests,
        $"too many commands wait for an answer at this node (max-waiting {maxWaiting}, max-waiting-bytes {maxWaitingBytes}): "
        + "nothing was applied; repeat it later");

    internal static Answer Overloaded() => Of(
        Failure.Types.Code.TooManyRequests,
        "writes arrive faster than the cluster can store them: nothing was applied; repeat it later");

    internal static Answer OverRateLimit(string space) => Of(
        Failure.Types.Code.TooManyRequests,
        $"space '{space}' exceeds its rate limit: nothing was applied; repeat it later, or raise the limit");

    internal static Answer AnswerTooLarge(Core.Raft.EntryId id, Core.Kv.Revision revision, long maxBytes)
    {
        var answer = Of(
            Failure.Types.Code.AnswerTooLarge,
            $"the request was applied, but its answer would take more than {maxBytes} bytes of memory (actorcluster.memory.answer-bytes)");
        (answer.Term, answer.Index, answer.Revision) = (id.Term.Value, id.Index.Value, revision.Value);
        return answer;
    }

    internal static Answer TooManyUncommitted(long maxUncommittedBytes) => Of(
        Failure.Types.Code.TooManyRequests,
        "a majority of the members is too slow for what they are asked: "
        + $"the leader has {maxUncommittedBytes} bytes of commands that are not committed "
        + "(actorcluster.raft.max-uncommitted-bytes); the command is in no log; repeat it later");

    internal static Answer Stopping() => Of(
        Failure.Types.Code.OutcomeUnknown,
        "this node is stopping: the command may or may not be applied; read before repeating it");

    /// <summary>The answer to a request that arrives after the node has stopped.</summary>
    internal static Answer Stopped() => Of(
        Failure.Types.Code.Unavailable,
        "this node has stopped: nothing was applied; ask another node");

    internal static Answer Removed(NodeId node) => Of(
        Failure.Types.Code.Unavailable,
        $"{node} was removed from the cluster and stops: nothing was applied; ask another member");

    internal static Answer Refused(NodeId node) => Of(
        Failure.Types.Code.Unavailable,
        $"{node} must not take part with the data that it has, and stops: nothing was applied; ask another member");

    internal static Answer Invalid(string message) => Of(Failure.Types.Code.Invalid, message);

    internal static Answer Of(Failure.Types.Code code, string message) =>
        new() { Failure = new Failure { Code = code, Message = message } };

    /// <summary>Converts a rejection by the state machine to its wire form.</summary>
    public static Failure Of(Rejection rejection) => new()
    {
        Code = rejection.Reason switch
        {
            RejectionReason.Invalid => Failure.Types.Code.Invalid,
            RejectionReason.NotFound => Failure.Types.Code.NotFound,
            RejectionReason.Conflict => Failure.Types.Code.Conflict,
            RejectionReason.Compacted => Failure.Types.Code.Compacted,
            RejectionReason.FutureRevision => Failure.Types.Code.FutureRevision,
            RejectionReason.NotReady => Failure.Types.Code.Unavailable,
            _ => throw new ArgumentOutOfRangeException(nameof(rejection), rejection.Reason, "a reason that has no code"),
        },
        Message = rejection.Message == KvRules.TxnTooLong ? TxnTooLong : rejection.Message,
        IsDeliveryEnded = rejection.IsDeliveryEnded,
        Condition = rejection.Condition ?? "",
    };
}
