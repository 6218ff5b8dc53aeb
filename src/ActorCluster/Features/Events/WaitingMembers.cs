using ActorCluster.Machine;
using ActorCluster.Machine.Wire;

namespace ActorCluster.Events;

/// <summary>
/// The members of groups that wait for events at this node. Handing events out is an entry of the log. A publish at this node puts that
/// entry right behind its own, so that one commit stores an event and delivers it. Safe for use by many threads at once.
/// </summary>
internal sealed class WaitingMembers(IReplica replica, TimeProvider time)
{
    /// <summary>With more members at one topic, most of these entries would find nothing.</summary>
    private const int MaxAsked = 4;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, HashSet<Member>> _byTopic = [];

    /// <summary>Waits for news of a topic. A publish may ask for the member's events meanwhile.</summary>
    /// <returns>The answer to that; null if the member is to go on as if nothing had been asked.</returns>
    public async Task<Answer?> WaitAsync(string topic, Operation ask, Task news, CancellationToken cancellationToken)
    {
        var member = new Member(ask, cancellationToken);
        lock (_gate)
        {
            (_byTopic[topic] = _byTopic.GetValueOrDefault(topic) ?? []).Add(member);
        }

        try
        {
            await news;
        }
        finally
        {
            lock (_gate)
            {
                if (_byTopic.TryGetValue(topic, out var members) && members.Remove(member) && members.Count == 0)
                {
                    _byTopic.Remove(topic);
                }
            }
        }

        var answer = member.Asked is null ? null : await member.Asked;

        // An exclusive member gets its events again by asking again.
        var mayHold = answer is { Failure.Code: Failure.Types.Code.OutcomeUnknown } && ask.Fetch is null;
        return mayHold || answer is { Results: [{ Received.Events.Count: > 0 } or { Fetched.Events.Count: > 0 }] } ? answer : null;
    }

    /// <summary>Executes the operations of an atomic commit that publishes to a topic.</summary>
    public Task<Answer> CommitAsync(string topic, Operation[] operations, CancellationToken cancellationToken) =>
        PublishAsync(topic, CommandBytes.Of(time.GetUtcNow(), operations), cancellationToken);

    public Task<Answer> PublishAsync(string topic, ReadOnlyMemory<byte> command, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        lock (_gate)
        {
            if (_byTopic.TryGetValue(topic, out var members) && members.Count <= MaxAsked)
            {
                // Encoded first: the role wakes with the publish, and must find these too.
                var asks = members.Where(member => !member.Cancellation.IsCancellationRequested)
                    .Select(member => (Member: member, Command: CommandBytes.Of(now, member.Ask))).ToList();
                var published = replica.ExecuteAsync(command, cancellationToken);
                asks.ForEach(ask => ask.Member.Asked = replica.ExecuteAsync(ask.Command, ask.Member.Cancellation));
                _byTopic.Remove(topic);
                return published;
            }
        }

        return replica.ExecuteAsync(command, cancellationToken);
    }

    private sealed class Member(Operation ask, CancellationToken cancellation)
    {
        public Operation Ask => ask;

        public CancellationToken Cancellation => cancellation;

        public Task<Answer>? Asked { get; set; }
    }
}
