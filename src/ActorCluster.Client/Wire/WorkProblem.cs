using System.Data.Common;
using ActorCluster.Client.Messages;

namespace ActorCluster.Client.Wire;

/// <summary>Why a host's background work is not healthy.</summary>
internal sealed record WorkProblem(ProblemCause Cause, string Text)
{
    /// <summary>Whether the work has had its name before it was refused. Only a declared takeover does that, so it is no fault.</summary>
    public bool IsTakeover { get; init; }

    /// <param name="failure">The failure, which may wrap a database's error.</param>
    /// <param name="otherwise">The cause if neither the cluster nor a database is known to be at fault.</param>
    public static ProblemCause CauseOf(Exception? failure, ProblemCause otherwise) => failure switch
    {
        null => otherwise,
        ActorClusterException { Code: ErrorCodes.PermissionDenied or ErrorCodes.Unauthenticated } => ProblemCause.Permission,
        ActorClusterException { Code: ErrorCodes.Unavailable or ErrorCodes.OutcomeUnknown } => ProblemCause.Cluster,
        NameRefusedException => ProblemCause.Name,
        DbException => ProblemCause.Database,
        _ => CauseOf(failure.InnerException, otherwise),
    };

    public static WorkProblem Of(Exception failure, ProblemCause otherwise) =>
        new(CauseOf(failure, otherwise), failure.Message) { IsTakeover = failure is NameRefusedException { IsTakeover: true } };
}

/// <summary>Another service owns a name that this one has asked for. The message names both.</summary>
internal sealed class NameRefusedException(string message) : InvalidOperationException(message)
{
    /// <inheritdoc cref="WorkProblem.IsTakeover"/>
    public bool IsTakeover { get; init; }
}
