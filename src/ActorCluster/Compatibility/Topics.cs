using System.ComponentModel;
using System.Runtime.CompilerServices;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Compatibility;
using ActorCluster.Core.Events;
using ActorCluster.Machine.Wire;

namespace ActorCluster.Events;

/// <summary>Topics and consumer groups as a program at this node uses them. Safe for use by many threads at once.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class Topics : ITopics
{
    private readonly TopicService _service;
    private readonly RefusalLog _refusals;

    /// <summary>Returns the service of the <see cref="ScopedSpace"/>; null outside of one.</summary>
    private readonly Func<TopicService?>? _inScope;

    internal Topics(TopicService service, RefusalLog? refusals = null, Func<TopicService?>? inScope = null)
    {
        _service = service;
        _refusals = refusals ?? RefusalLog.None;
        _inScope = inScope;
    }

    private TopicService Service => _inScope?.Invoke() ?? _service;

    internal ValueSerializer Values { get; init; } = ValueSerializer.Default;

    internal GroupCalls Calls => Service.Calls;

    /// <summary>Appends events to a topic. The answer holds one result, <see cref="Wire.Published"/>, or a failure.</summary>
    public Task<Answer> PublishAsync(string topic, IEnumerable<NewEvent> events, CancellationToken cancellationToken = default) =>
        _refusals.WatchAsync(topic, Service.PublishAsync(new Publish(topic, [.. events]), cancellationToken));

    /// <summary>
    /// The events of a topic from an offset on, first those that are there, then what is published later, until cancelled. Read from this
    /// node's own state, once it has one; holds one page of events in memory, however far behind the reader is. To resume, give the offset
    /// after the last one that was done.
    /// </summary>
    /// <param name="topic">A topic that has no events yet is waited for.</param>
    /// <param name="from">The first offset wanted, from 1.</param>
    /// <param name="cancellationToken">Ends the subscription.</param>
    /// <exception cref="ArgumentException">The topic is no name, or the offset is less than 1.</exception>
    /// <exception cref="EventsRemovedException">Retention has removed the next event.</exception>
    /// <exception cref="ReadUnavailableException">The node has stopped.</exception>
    public IAsyncEnumerable<Event> SubscribeAsync(string topic, Offset from, CancellationToken cancellationToken = default) =>
        new ScopedSequence<Event>(FollowFromOffsetAsync(topic, from, cancellationToken));

    private async IAsyncEnumerable<Event> FollowFromOffsetAsync(
        string topic, Offset from, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var page in Service.PagesAsync(topic, from, skipsRemoved: false, cancellationToken))
        {
            foreach (var each in page.Where(each => !each.IsErased))
            {
                cancellationToken.ThrowIfCancellationRequested();
                yield return each;
            }
        }
    }

    /// <summary>
    /// The next events of a consumer group, until cancelled. Acknowledge each one when it is done. An event that was not acknowledged is
    /// handed out again, here or to another member: each event comes at least once. While the cluster has no leader, it waits.
    /// </summary>
    /// <param name="topic">The topic; it need not exist yet.</param>
    /// <param name="group">The group, which begins at the first event.</param>
    /// <param name="cancellationToken">Ends it, with an <see cref="OperationCanceledException"/>.</param>
    /// <exception cref="CommandFailedException">A name is wrong.</exception>
    /// <exception cref="ReadUnavailableException">The node has stopped.</exception>
    public IAsyncEnumerable<ConsumedEvent> ConsumeAsync(string topic, string group, CancellationToken cancellationToken = default) =>
        new Client.Topics.EachLoop<ConsumedEvent>(() =>
            new Client.Topics.GroupMember(CallsOf(topic, group, member: null), Service.Settings.RedeliverAfter, Calls.Time)
                .ConsumeAsync(Service.Settings.MaxFetchEvents, (wire, member) => new ConsumedEvent(wire, member), cancellationToken));

    /// <inheritdoc cref="TopicService.FetchAsync"/>
    /// <param name="topic">The topic.</param>
    /// <param name="group">The group.</param>
    /// <param name="member">Who asks; the same name again gets its own events again.</param>
    /// <param name="maxEvents">At most so many; the settings' max-fetch-events is the upper bound.</param>
    /// <param name="redeliverAfter">How long the events are this member's alone; null: the settings' redeliver-after.</param>
    /// <param name="wait">How long to wait while there is nothing, or while another member has the group's events.</param>
    /// <param name="cancellationToken">Gives up waiting; events may have been handed out and will be again after redeliver-after.</param>
    public Task<Answer> FetchAsync(
        string topic, string group, string member, int maxEvents, TimeSpan wait, TimeSpan? redeliverAfter = null,
        CancellationToken cancellationToken = default) =>
        _refusals.WatchAsync(topic, Service.FetchAsync(topic, group, member, maxEvents, wait, redeliverAfter, cancellationToken));

    /// <inheritdoc cref="TopicService.AcknowledgeAsync"/>
    public Task<Answer> AcknowledgeAsync(
        string topic, string group, string member, Offset offset, CancellationToken cancellationToken = default) =>
        _refusals.WatchAsync(topic, Service.AcknowledgeAsync(topic, group, member, offset, cancellationToken));

    private NodeGroupCalls CallsOf(string topic, string group, string? member) =>
        new(Service, topic, group, member ?? Service.NewMemberName(), Values);
}
