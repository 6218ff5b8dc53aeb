using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Core.Events;
using ActorCluster.Events;
using ActorCluster.Machine.Wire;
using BatchRules = ActorCluster.Client.Topics.BatchRules;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;
using ErrorCodes = ActorCluster.Client.ErrorCodes;
using Loops = ActorCluster.Client.Topics;
using P = ActorCluster.Client.Wire.Topics;
using SettleVerb = ActorCluster.Client.Topics.SettleVerb;

namespace ActorCluster.Tests.Harness;

/// <summary>Runs the client's consumer loops on a service, without HTTP, so that a fake replica or a seed decides each response.</summary>
internal sealed class ServiceGroupCalls(TopicService topics, string topic, string group, string member) : Loops.IGroupCalls
{
    private readonly GroupCalls _calls = topics.Calls;

    public string Topic => topic;

    public string Group => group;

    public ValueSerializer Values => ValueSerializer.Default;

    public FaultInjector? Faults => null;

    public bool KeepsContext => true;

    public IAsyncEnumerable<ActorCluster.Client.ReceivedEvent> Share(int maxEvents = BatchRules.DefaultMaxEvents) =>
        new Loops.GroupReceiver(this, _calls.Time, () => maxEvents).ReceiveAsync(default);

    public IAsyncEnumerable<ActorCluster.Client.ConsumedEvent> Consume() =>
        new Loops.GroupMember(this, topics.Settings.RedeliverAfter, _calls.Time).ConsumeAsync(topics.Settings.MaxFetchEvents, default);

    public async Task<P.ReceiveResponse> ReceiveAsync(int max, bool isFirst, CancellationToken cancellation)
    {
        var request = new ReceiveEvents(topic, group, member, max) { CreateAt = isFirst ? StartAt.First : null };
        return ClientMessages.Of(await _calls.RepeatAsync(
            mayBeDone => _calls.ReceiveAsync(request with { Rejoin = isFirst || mayBeDone }, BatchRules.Wait, cancellation), cancellation));
    }

    public async Task<IReadOnlyList<long>> SettleAsync(Loops.SettleRequest settle, CancellationToken cancellation)
    {
        var outcome = settle.Verb switch
        {
            SettleVerb.Complete => Settlement.Acknowledge,
            SettleVerb.Refuse => Settlement.Refuse,
            SettleVerb.DeadLetter => Settlement.DeadLetter,
            SettleVerb.Extend => Settlement.Extend,
            _ => Settlement.Release,
        };
        var change = new SettleEvents(topic, group, member, settle.Generation, outcome, settle.Offsets)
        {
            Reason = settle.Reason ?? "",
            DelayMs = settle.DelayMs,
        };
        var settled = await _calls.RepeatAsync(
            _ => settle.Deliveries is { } named
                ? _calls.RefuseAsync(change, named, cancellation)
                : _calls.ChangeAsync(change, cancellation),
            cancellation);
        return settled.NotHeld;
    }

    public Task LeaveAsync(CancellationToken cancellation) => _calls.ChangeAsync(new LeaveGroup(topic, group, member), cancellation);

    public async Task<IReadOnlyList<P.Event>> FetchAsync(int max, CancellationToken cancellation)
    {
        var result = await RepeatAsync(
            () => topics.FetchAsync(topic, group, member, max, BatchRules.Wait, null, cancellation), cancellation);
        return [.. result.Fetched.Events.Select(each => ClientMessages.Of(EventsTranslation.ToCore(each), delivery: 0))];
    }

    public async Task<long> AcknowledgeAsync(long offset, CancellationToken cancellation) =>
        (await RepeatAsync(() => topics.AcknowledgeAsync(topic, group, member, new(offset), cancellation), cancellation))
            .Acknowledged.Position;

    public Task ReleaseAsync(CancellationToken cancellation) =>
        topics.FetchAsync(topic, group, member, maxEvents: 1, TimeSpan.Zero, TimeSpan.FromMilliseconds(1), cancellation);

    public async Task<bool> ExistsAsync(CancellationToken cancellation)
    {
        var query = new GroupQuery(topic, group) { WithExistence = true };
        return await _calls.AskAsync<GroupResult>(query, Consistency.Linearizable, cancellation) is { Exists: true };
    }

    public string? CodeOf(Exception failure) => failure switch
    {
        CommandFailedException { Code: Code.Conflict } => ErrorCodes.Conflict,
        CommandFailedException { Code: Code.Invalid } => ErrorCodes.Invalid,
        CommandFailedException or ReadUnavailableException or Akka.Actor.SchedulerException => ErrorCodes.Unavailable,
        _ => null,
    };

    public Exception NotHeld(long offset) =>
        new CommandFailedException(new() { Code = Code.Conflict, Message = BatchRules.NotHeld(member, offset) });

    /// <summary>Goes on where a leader is lost, or too much is asked of the cluster for a while.</summary>
    private Task<OperationResult> RepeatAsync(Func<Task<Answer>> call, CancellationToken cancellation) =>
        _calls.RepeatAsync(
            async mayBeDone =>
            {
                await (mayBeDone ? _calls.CatchUpAsync(topic, cancellation) : Task.CompletedTask);
                return (await call()).EnsureSuccess().Results[0];
            },
            cancellation);
}
