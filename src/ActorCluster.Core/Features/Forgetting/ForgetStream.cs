using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Forgetting;

/// <summary>
/// Erases a stream with all its dead letters, and purges the instances of its <see cref="ForgetPlan"/>. Each node then removes the bytes
/// of both from its files.
/// </summary>
/// <param name="Topic">The topic.</param>
/// <param name="Key">The key.</param>
/// <param name="WorkflowIds">Instances that go too, although they are not linked. A missing one is passed over.</param>
internal sealed record ForgetStream(string Topic, string Key, IReadOnlyList<string> WorkflowIds) : RuleOperation, ICommitWrite
{
    /// <exception cref="FormatException">The bytes are no such operation.</exception>
    public static ForgetStream Decode(ReadOnlyMemory<byte> bytes) =>
        ChangeCoding.Whole(bytes, static (ref from) => new ForgetStream(from.Text(), from.Text(), from.Texts()));

    public void Describe(RecordWriter effects)
    {
        effects.Octet(9);
        effects.Number((long)StableId.Of([Topic, Key, .. WorkflowIds]));
    }

    public override Rejection? Check(RuleContext context) => CheckStream(context)
        ?? WorkflowIds.Select(WorkflowNames.CheckId).FirstOrDefault(rejection => rejection is not null)
        ?? PlanIn(context).Instances.Select(each => RefusalOf(context.Store, each)).FirstOrDefault(each => each is not null);

    public override OperationResult Apply(RuleContext context)
    {
        var plan = PlanIn(context);
        var remains = plan.FindRemains();
        List<string> purged = [.. plan.Instances.Select(each => each.Id)];
        var hadDeadLetters = RemoveAllButEvents(context, Topic, Key, plan.Instances);
        var erased = ((StreamChanged)new EraseStream(Topic, Key).Apply(context)).ErasedEvents;
        if (hadDeadLetters && erased == 0)
        {
            Erasures.Note(context, Topic);
        }

        // A named instance may have been purged a moment ago, and still be in the files.
        List<string> gone = [.. purged.Union(WorkflowIds)];
        ForgettingLog.Note(context, Topic, Key, gone);
        Erasures.NoteHistories(context, [.. gone.SelectMany(WorkflowTables.RangesOf)]);
        Erasures.NotePurge(context);
        return new StreamForgotten(Topic, erased, purged, remains);
    }

    public Rejection? CheckStream(RuleContext context) =>
        new EraseStream(Topic, Key).Check(context) ?? new DeadLetterSearch(context.Get<EventStore>(), Topic, Key).Check();

    /// <summary>The commits of the stream's delayed events and dead letters. Only the topics' memory leads to them.</summary>
    public List<long> OtherCommitsIn(RuleContext context)
    {
        var events = context.Get<EventStore>();
        var ofDeadLetters = new DeadLetterSearch(events, Topic, Key).Find()
            .SelectMany(found => found.Offsets.SelectMany(offset => TopicLinks.At(context.Store, found.Topic.Name, offset)));
        return [.. events.TopicOf(Topic).Delayed.CommitsOf(Key), .. ofDeadLetters.Select(link => link.Commit)];
    }

    /// <summary>The part that a restore repeats beside the erasure. It needs the stream's events.</summary>
    /// <returns>Whether the stream had dead letters.</returns>
    public static bool RemoveAllButEvents(RuleContext context, string topic, string key, List<Instance> instances)
    {
        var events = context.Get<EventStore>();
        ForgottenRequests.Remember(context, events.TopicOf(topic), key);
        var deadLetters = new DeadLetterSearch(events, topic, key).Find();
        deadLetters.ForEach(found => found.Topic.Keys.EraseCopies(key, found.Offsets));
        Purge(context, instances);
        return deadLetters.Count > 0;
    }

    /// <summary>Only a restored state can have one that has not ended.</summary>
    public static void Purge(RuleContext context, List<Instance> instances)
    {
        if (instances.Count == 0)
        {
            return;
        }

        var workflows = context.Open<WorkflowStore>();
        workflows.Outages.ExtendTimeouts();
        instances.ForEach(each => workflows.Lifecycle.Terminate(each.Id, output: null, isRecursive: false));
        instances.ForEach(each => workflows.Lifecycle.Purge(each.Id, isRecursive: false));
        workflows.Flush();
    }

    private ForgetPlan PlanIn(RuleContext context) => new(context.Store, Topic, Key, WorkflowIds, OtherCommitsIn(context));

    private static Rejection? RefusalOf(IStoreReader rows, Instance instance)
    {
        if (InstanceRemoval.ObstacleOf(rows, instance) is not { } obstacle)
        {
            return null;
        }

        var refusal = $"workflow instance '{instance.Id}' of '{instance.Name}' {obstacle}: nothing was forgotten";
        const string advice = "End it first. A workflow that serves many people must leave each person's steps to a child workflow";
        return new(RejectionReason.Conflict, instance.Status.IsEnded() ? refusal : $"{refusal}. {advice}");
    }
}

internal sealed record StreamForgotten(string Topic, long ErasedEvents, IReadOnlyList<string> PurgedWorkflows, Remains Remains)
    : LocalResult;

/// <summary>Asks for the workflows whose permission a forgetting needs.</summary>
internal sealed record ForgottenWorkflowsQuery(ForgetStream Forget) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context)
    {
        var others = Forget.CheckStream(context) is null ? Forget.OtherCommitsIn(context) : [];
        return (new DeferredResult(context.Store, rows => (Read(rows, others), null)), null);
    }

    private ForgottenWorkflows Read(IStoreReader rows, List<long> otherCommits)
    {
        var plan = new ForgetPlan(rows, Forget.Topic, Forget.Key, Forget.WorkflowIds, otherCommits);
        return new([.. plan.Instances.Select(each => each.Name).Distinct()]);
    }
}

internal sealed record ForgottenWorkflows(IReadOnlyList<string> Names) : QueryResult;
