using ActorCluster.Background;
using ActorCluster.Client.Values;
using ActorCluster.Core.Spaces;
using ActorCluster.Machine;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Spaces.Forwarding;

/// <summary>At a log's leader, runs one rule that forwards events into that log.</summary>
internal sealed class Forwarder(IReplica target, string targetSpace, ForwardCalls sources, TimeProvider time, (string, string, string) key)
{
    private const int MaxEvents = 500;

    /// <summary>A rule that is deleted and added again at once keeps its task.</summary>
    private static readonly TimeSpan PauseWithoutRule = TimeSpan.FromSeconds(1);

    private int _batchEvents = MaxEvents;

    /// <summary>Declares the task that gives each rule of a replica a task of its own.</summary>
    public static void FollowRules(BackgroundRunner runner, IReplica target, Func<(string, string, string), Forwarder> create)
    {
        var forwarders = new TaskGroup<(string Topic, string Space, string Source)>(runner, key =>
            new("the forwarding", TaskRole.Leader, create(key).ForwardBatchAsync)
            {
                Subject = $"of topic '{key.Source}' from space '{key.Space}' to topic '{key.Topic}'",
                Retry = Backoff.OfMilliseconds(250, 1000),
            });
        var following = runner.Add(new("the reading of the forwarding rules", TaskRole.Leader, async term =>
        {
            forwarders.Follow([.. (await RulesAsync(target, term)).Select(rule => rule.Key)], term);
            return NextRun.WhenWoken;
        }));
        runner.On<ForwardsChanged>(_ => following.Wake());
        runner.On<StateReplaced>(_ => following.Wake());
    }

    private static async Task<IReadOnlyList<ForwardRule>> RulesAsync(IReplica target, CancellationToken cancellation) =>
        ((FoundForwards)(await target.ReadAsync(new ForwardsQuery(), Consistency.Local, cancellation)).Result!).Rules;

    private async Task<NextRun> ForwardBatchAsync(CancellationToken cancellation)
    {
        if ((await RulesAsync(target, cancellation)).FirstOrDefault(each => each.Key == key) is not { } rule)
        {
            return NextRun.After(PauseWithoutRule);
        }

        var request = new ForwardRequest(ForwardVerb.Fetch, rule, targetSpace, _batchEvents);
        var (next, publishes) = await sources.AskAsync(request, cancellation);
        var isStored = next == rule || await TryStoreAsync(new(next, rule.Position), publishes);
        _batchEvents = isStored ? Math.Min(2 * _batchEvents, MaxEvents) : _batchEvents / 2;
        return NextRun.Now;
    }

    /// <summary>Returns false if the batch is too large for one entry, and a smaller one may fit.</summary>
    private async Task<bool> TryStoreAsync(AdvanceForward advance, Machine.Wire.Command publishes)
    {
        var command = CommandBytes.Of(time.GetUtcNow(), [SpaceKinds.ToWire(advance), .. publishes.Operations]);
        var answer = await target.ExecuteAsync(command, CancellationToken.None);
        if (answer.Failure?.Code == Code.TooLarge && _batchEvents > 1)
        {
            return false;
        }

        answer.EnsureSuccess();
        return true;
    }
}
