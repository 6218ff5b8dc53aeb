using Microsoft.DurableTask;

namespace ActorCluster.Workflows.Failures;

/// <summary>The exceptions that a service has declared with <see cref="WorkflowServices.AddOrdinaryOutcome{TException}"/>.</summary>
internal sealed class OrdinaryOutcomes
{
    /// <summary>A tag of an instance's end, for the cluster, and a property of its failure, for its parent.</summary>
    public const string Mark = "actorcluster.ordinary";

    public List<Type> Types { get; } = [];

    /// <summary>Whether an exception is declared, or only reports that an activity, a child or a decision has thrown such a one.</summary>
    public bool Include(Exception? thrown) => Types.Exists(type => type.IsInstanceOfType(thrown)) || thrown switch
    {
        TaskFailedException failed => Include(failed.FailureDetails),
        DecisionRefusedException refused =>
            Types.Exists(refused.Is) || Include(new TaskFailureDetails(refused.ErrorType, refused.Message, null, null, null)),
        _ => false,
    };

    private bool Include(TaskFailureDetails failure) => failure.Properties?.ContainsKey(Mark) == true || Types.Exists(failure.IsCausedBy);
}
