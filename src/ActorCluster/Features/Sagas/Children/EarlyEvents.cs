using ActorCluster.Core.Events;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas.Running;

namespace ActorCluster.Sagas.Children;

/// <summary>The data of the event that a step of a child has from before the child's start; null if there is none.</summary>
internal sealed record EarlyEvent(int Step, byte[]? Data);

/// <summary>
/// Finds the event for a child's step that was published between the start of its outermost parent and its own. The parent cannot listen
/// on its behalf, because the key may come from the output of a later step. So the leader searches the topic. Safe for use by many threads.
/// </summary>
/// <remarks>
/// An event that an earlier step of the family has waited for is used up: of two children in a row that each wait for a payment under the
/// same key, the second needs a second payment.
/// </remarks>
internal sealed class EarlyEvents(IReplica replica, SagaWarnings? warnings)
{
    private static readonly TimeSpan WarnFor = TimeSpan.FromMinutes(10);

    private readonly TopicSearch _search = new(replica);

    public async Task<EarlyEvent> FindAsync(SagaState child, int step, CancellationToken token)
    {
        var wanted = child.Flow!.Plan.Subscriptions.First(each => each.Step == step);
        var (root, used) = (child, 0);
        while (root.Flow?.Plan.Parent is { } id && await ReadAsync(id, token) is { } parent && StepOf(parent, root) is >= 0 and var at)
        {
            used += await CountUsedAsync(parent, FlowRules.StageOf(parent, at), wanted, token);
            root = parent;
        }

        var from = await OffsetAsync(wanted.Topic, root.StartedUnixMs, token);
        var end = await OffsetAsync(wanted.Topic, child.StartedUnixMs + 1, token);
        var found = await _search.FindAsync(wanted, from.Offset.Value, end.Offset.Value, used, token);
        if (found is null && child.Flow.MessageOf(step) is null && from.Offset == from.First && from.First != Offset.First)
        {
            warnings?.Show(
                $"topic '{wanted.Topic}' has removed events that a child saga of definition '{child.Definition}' may wait for: "
                    + "keep events for as long as its parent runs",
                WarnFor,
                $"; saga '{child.Id}'");
        }

        return new EarlyEvent(step, found?.Data.ToArray());
    }

    private static int StepOf(SagaState parent, SagaState child) =>
        Enumerable.Range(0, parent.Steps.Count).FirstOrDefault(step => StepDecision.ChildId(parent, step) == child.Id, -1);

    /// <summary>How many such events a saga and its children have taken before a step. Parallel children share theirs.</summary>
    private async Task<int> CountUsedAsync(SagaState saga, int beforeStep, SagaSubscription wanted, CancellationToken token)
    {
        if (saga.Flow is not { } flow)
        {
            return 0;
        }

        var done = FlowRules.SucceededSteps(saga).Where(step => step < beforeStep).ToList();

        // All steps of one saga that wait for the same event get the first one.
        var own = done.FirstOrDefault(step => flow.Plan.Subscriptions.Contains(wanted with { Step = step }), -1);
        var used = 0;
        foreach (var stage in done.GroupBy(step => FlowRules.StageOf(saga, step)))
        {
            var most = stage.Contains(own) && used == 0 ? 1 : 0;
            foreach (var id in stage.Select(step => StepDecision.ChildId(saga, step)).Where(flow.Children.Contains))
            {
                var child = await ReadAsync(id, token);
                most = Math.Max(most, child is null ? 0 : await CountUsedAsync(child, int.MaxValue, wanted, token));
            }

            used += most;
        }

        return used;
    }

    private async Task<SagaState?> ReadAsync(string id, CancellationToken token) =>
        ((await replica.ReadAsync(new SagaQuery(id), Consistency.Local, token)).Result as SagaQueryResult)?.Saga;

    private async Task<OffsetResult> OffsetAsync(string topic, long unixMs, CancellationToken token) =>
        (OffsetResult)(await replica.ReadAsync(new OffsetQuery(topic, new(StartKind.Time, unixMs)), Consistency.Local, token)).Result!;
}
