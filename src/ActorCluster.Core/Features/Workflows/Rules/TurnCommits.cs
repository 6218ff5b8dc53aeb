using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>Applies the commits of one entry. That entry also records their results, so each applies exactly once.</summary>
internal sealed class TurnCommits(RuleContext context)
{
    private const int MaxKeyBytesShown = 200;

    private readonly HashSet<string> _written = [];

    private INestedCommands Commands => context.Get<INestedCommands>();

    /// <param name="instanceId">The instance that commits.</param>
    /// <param name="action">Has either a commit, or the failure with which the worker's node has refused it.</param>
    /// <returns>The activity's result.</returns>
    public WorkflowEvent Apply(string instanceId, WorkflowEvent action)
    {
        if (action.Commit is not { } commit)
        {
            return Activities.Failed(action.Failure ?? WorkflowFailure.Permanent("invalid", "the commit is empty"));
        }

        var parts = commit.PartsIn(Commands);
        if (FirstWritten(parts) is { IsEmpty: false } twice)
        {
            var key = Encoding.UTF8.GetString(twice.Span[..Math.Min(twice.Length, MaxKeyBytesShown)]);
            var message = $"another commit of this turn writes key '{key}': await that one first";
            var condition = FailedConditions.OfKey(twice.Span, context.Get<KvStore>().Reader.Revision.Value);
            return Failed(instanceId, new(RejectionReason.Conflict, message) { Condition = condition });
        }

        CommitIds? ids = !context.Earlier.DerivesNoIds && CommitIds.AreNeededBy(parts) ? new CommitIds(context.Store, instanceId) : null;
        parts = ids?.AddTo(parts, SpaceInIdsOf(instanceId, action)) ?? parts;
        var workflows = context.Open<WorkflowStore>();
        workflows.IsInStepCommit = true;
        var (results, rejection) = Commands.Apply(parts, instanceId);
        workflows.IsInStepCommit = false;
        if (rejection is not null)
        {
            return Failed(instanceId, rejection);
        }

        ids?.NoteApplied();
        _written.UnionWith(WritesOf(parts).Select(NameOf));
        if (!context.Earlier.IgnoresCommitResults && action.Tags?.GetValueOrDefault(WorkflowTags.CommitResult) is { } result)
        {
            return new(WorkflowEventKind.ActivityCompleted) { Data = result == "" ? null : result };
        }

        return new(WorkflowEventKind.ActivityCompleted) { Data = ResultOf(parts, results) };
    }

    /// <summary>Whether an earlier commit of this entry has written one of the action's keys.</summary>
    public bool Overlaps(WorkflowEvent action) => action.Commit is { } commit && !FirstWritten(commit.PartsIn(Commands)).IsEmpty;

    private static IEnumerable<ReadOnlyMemory<byte>> WritesOf(IReadOnlyList<Operation> parts) =>
        parts.OfType<Txn>().SelectMany(txn => txn.Success).Select(write => write is Put put ? put.Key : ((DeleteRange)write).Keys.Key);

    private static string NameOf(ReadOnlyMemory<byte> key) => Encoding.Latin1.GetString(key.Span);

    private static string TypeOf(RejectionReason reason) => reason switch
    {
        RejectionReason.Conflict => "conflict",
        RejectionReason.NotFound => "not_found",
        _ => "invalid",
    };

    private WorkflowEvent Failed(string instanceId, Rejection rejection)
    {
        var failure = WorkflowFailure.Permanent(TypeOf(rejection.Reason), rejection.Message);
        var isNamed = rejection.Condition is not null && !context.Earlier.OmitsFailedConditions
            && context.Open<WorkflowStore>().Instances.Find(instanceId) is { Earlier.OmitsFailedConditions: false };
        return Activities.Failed(isNamed ? failure.WithProperty("actorcluster-condition", rejection.Condition!) : failure);
    }

    private string SpaceInIdsOf(string instanceId, WorkflowEvent action) =>
        action.Tag(WorkflowTags.Space) is { Length: > 0 } space
        && context.Open<WorkflowStore>().Instances.Find(instanceId) is { Earlier.OmitsSpaceFromIds: false }
            ? space
            : "";

    private ReadOnlyMemory<byte> FirstWritten(IReadOnlyList<Operation> parts) => WritesOf(parts)
        .Concat(((RequireKeys)parts[0]).Conditions.Select(each => each.Keys.Key))
        .FirstOrDefault(key => _written.Contains(NameOf(key)));

    private string ResultOf(IReadOnlyList<Operation> parts, IReadOnlyList<OperationResult> results)
    {
        // A topic's name needs no escapes.
        var batches = parts.OfType<Publish>().Zip(results.OfType<Published>(), (batch, stored) =>
            $$"""{"topic":"{{batch.Topic}}","firstOffset":{{stored.First.Value}},"lastOffset":{{stored.Last.Value}}}""");
        List<string> ids = [.. parts.Select(CommitIds.StartOf).OfType<StartWorkflow>().Select(start => Quoted(start.Id))];
        var started = ids.Count == 0 ? "" : $",\"workflowIds\":[{string.Join(',', ids)}]";
        return $$"""{"revision":{{context.Get<KvStore>().Reader.Revision.Value}},"batches":[{{string.Join(',', batches)}}]{{started}}}""";

        // An ID has no control characters. A library's escapes could differ between two members' runtimes.
        static string Quoted(string id) =>
            $"\"{id.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
    }
}
