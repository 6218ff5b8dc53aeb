using ActorCluster.Workflows.Compensation;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Tasks;

/// <summary>
/// The parked steps of a history that have asked an operator about a mistake in the code. Fixed code has no reason to ask, but must replay
/// those steps. So each has a tag with its subject, which is the same in both versions of the code, such as "signal 3".
/// </summary>
internal sealed class RecordedQuestions(P.OrchestratorRequest turn)
{
    private const string Tag = "actorcluster.asks-about";

    private Dictionary<string, int> Counts => field ??= turn.PastEvents
        .Select(each => each.TaskScheduled?.Tags.GetValueOrDefault(Tag)).OfType<string>().CountBy(subject => subject).ToDictionary();

    /// <inheritdoc cref="OrchestratorState.AskToRetryAsync"/>
    public static Task<bool> AskToRetryAsync(TaskOrchestrationContext context, string subject, string reason) =>
        OrchestratorState.AskToRetryAsync(context, reason, new TaskOptions().WithTag(Tag, subject));

    public int CountOf(string subject) => Counts.GetValueOrDefault(subject);
}
