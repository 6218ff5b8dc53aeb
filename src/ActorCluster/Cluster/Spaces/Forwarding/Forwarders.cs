using System.Collections.Concurrent;
using ActorCluster.Core.Spaces;
using ActorCluster.Machine;
using ActorCluster.Modules;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Spaces;

/// <summary>At a log's leader, runs the rules that forward events into that log.</summary>
internal sealed class Forwarders(Replica node)
{
    private const int MaxEvents = 500;
    private const long WarnAfterMs = 10_000;

    private readonly ConcurrentDictionary<(string, string, string), Run> _runs = [];

    public bool HasRules { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    public IEnumerable<string> Warnings(bool withCauses) =>
        from run in _runs.Values
        let failure = run.Failure
        where failure is not null && Environment.TickCount64 - failure.SinceMs > WarnAfterMs
        select withCauses ? $"the {run.Rule} stands still: {failure.Text}" : "a forwarding of events stands still";

    /// <summary>Starts the rules that do not run, which is also the retry after a failure, and stops the others.</summary>
    public async Task FollowAsync(NodeSpaces spaces)
    {
        var rules = node.View.Member.LeaderRules is null ? [] : await RulesAsync();
        HasRules = rules.Count > 0;
        foreach (var key in _runs.Keys.Except(rules.Select(rule => rule.Key)))
        {
            _runs.TryRemove(key, out var outdated);
            await outdated!.Stop.CancelAsync();
        }

        foreach (var rule in rules)
        {
            var run = _runs.GetOrAdd(rule.Key, _ => new(rule, new($"The {rule}", node.System.Log)));
            run.Chore.Begin(() => RunAsync(spaces, run));
        }
    }

    private async Task<IReadOnlyList<ForwardRule>> RulesAsync() =>
        ((FoundForwards)(await node.ReadAsync(new ForwardsQuery(), Consistency.Local, CancellationToken.None)).Result!).Rules;

    private async Task RunAsync(NodeSpaces spaces, Run run)
    {
        try
        {
            var rule = (await RulesAsync()).FirstOrDefault(each => each.Key == run.Rule.Key);
            for (var most = MaxEvents; rule is not null && !node.Scope.WhenStopped.IsCompleted;)
            {
                var request = new ForwardRequest(ForwardVerb.Fetch, rule, node.Scope.Space ?? Space.Default, most);
                var (next, publishes) = await ForwardSource.AskAsync(spaces, request, run.Stop.Token);
                var isStored = next == rule || await TryStoreAsync(new(next, rule.Position), publishes, canShrink: most > 1);
                (rule, most, run.Failure) = isStored ? (next, Math.Min(2 * most, MaxEvents), null) : (rule, most / 2, run.Failure);
            }
        }
        catch (Exception cause) when (cause is RelayException or ReadUnavailableException or CommandFailedException)
        {
            run.Failure = new(cause.Message, run.Failure?.SinceMs ?? Environment.TickCount64);
        }
    }

    /// <summary>Returns false if the batch is too large for one entry.</summary>
    private async Task<bool> TryStoreAsync(AdvanceForward advance, Machine.Wire.Command publishes, bool canShrink)
    {
        var command = CommandBytes.Of(node.System.Scheduler.Now, [SpaceKinds.ToWire(advance), .. publishes.Operations]);
        var answer = await node.ExecuteAsync(command, CancellationToken.None);
        return !(answer.Failure?.Code == Code.TooLarge && canShrink) && answer.EnsureSuccess() is not null;
    }

    private sealed record Failure(string Text, long SinceMs);

    private sealed record Run(ForwardRule Rule, Chore Chore)
    {
        public CancellationTokenSource Stop { get; } = new();

        public Failure? Failure { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
    }
}
