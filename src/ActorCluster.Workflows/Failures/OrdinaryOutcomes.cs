using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Failures;

/// <summary>The exceptions that a service has declared with <see cref="WorkflowServices.AddOrdinaryOutcome{TException}"/>.</summary>
internal sealed class OrdinaryOutcomes
{
    public List<Type> Types { get; } = [];

    /// <summary>Whether an exception is declared, or only reports that an activity, a child or a decision has thrown such a one.</summary>
    public bool Include(Exception? thrown) => Types.Exists(type => thrown switch
    {
        TaskFailedException failed when IsCausedBy(failed.FailureDetails, type) => true,
        DecisionRefusedException refused when refused.ErrorType == $"{type}" => true,
        _ => type.IsInstanceOfType(thrown),
    });

    private static bool IsCausedBy(TaskFailureDetails failure, Type type) => failure.IsCausedBy(type)
        || (failure.ErrorType == typeof(TaskFailedException).FullName && failure.InnerFailure is { } inner && IsCausedBy(inner, type));
}
