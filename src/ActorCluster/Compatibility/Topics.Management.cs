using System.Runtime.CompilerServices;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Values;
using ActorCluster.Core.Events;
using Operation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Events;

/// <content>Calls that report a failure as a <see cref="CommandFailedException"/>. Reads are linearizable.</content>
public sealed partial class Topics
{
    /// <summary>Publishes to one topic or several: all events, or none.</summary>
    /// <returns>One result for each batch.</returns>
    /// <exception cref="CommandFailedException">It was refused, or its outcome is unknown.</exception>
    public Task<IReadOnlyList<Published>> PublishAllAsync(IEnumerable<Publish> batches, CancellationToken cancellationToken = default) =>
        Service.PublishAllAsync(batches, cancellationToken);

    /// <summary>Writes a key and publishes, both only if the key has a version.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">Its new value.</param>
    /// <param name="version">0: the key must not exist.</param>
    /// <param name="batches">The events.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <returns>False if the key has another version; then nothing has changed.</returns>
    /// <exception cref="CommandFailedException">It was refused, or its outcome is unknown.</exception>
    public async Task<bool> PutAndPublishAsync(
        string key, ReadOnlyMemory<byte> value, long version, IEnumerable<Publish> batches, CancellationToken cancellationToken = default)
    {
        var put = new Operation { Txn = new() };
        var keyBytes = Google.Protobuf.ByteString.CopyFromUtf8(key);
        put.Txn.Compare.Add(item: new() { Key = keyBytes, Version = version });
        put.Txn.Success.Add(item: new() { RequestPut = new() { Key = keyBytes, Value = Google.Protobuf.ByteString.CopyFrom(value.Span) } });
        var publishes = batches.Select(batch => TopicService.OperationOf(batch with { When = PublishWhen.TxnSucceeded }));
        return (await Service.ExecuteAsync([put, .. publishes], cancellationToken)).Results[0].Txn.Succeeded;
    }

    /// <summary>The events of a topic from a start on, until cancelled. The start is fixed when the enumeration begins.</summary>
    /// <exception cref="EventsRemovedException">Retention has removed the next event.</exception>
    public IAsyncEnumerable<Event> SubscribeFromAsync(string topic, StartAt from, CancellationToken cancellationToken = default) =>
        new ScopedSequence<Event>(FollowFromStartAsync(topic, from, cancellationToken));

    private async IAsyncEnumerable<Event> FollowFromStartAsync(
        string topic, StartAt from, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var start = await Calls.RepeatAsync(
            _ => Calls.AskAsync<OffsetResult>(new OffsetQuery(topic, from), Consistency.Linearizable, cancellationToken),
            cancellationToken);
        await foreach (var page in Service.PagesAsync(topic, start.Offset, skipsRemoved: from.Kind == StartKind.First, cancellationToken))
        {
            foreach (var each in page)
            {
                cancellationToken.ThrowIfCancellationRequested();
                yield return each;
            }
        }
    }

    /// <summary>
    /// Joins a consumer group, and gives the events of this member's keys until cancelled. Members work at the same time, and each event is
    /// settled on its own. A key's next event comes once the one before it is acknowledged. It waits while the cluster has no leader.
    /// </summary>
    /// <param name="topic">The topic; it need not exist yet.</param>
    /// <param name="group">The group; a new one begins at the first event.</param>
    /// <param name="member">A name that no other running member has; null: a random one. A restart under it keeps the keys.</param>
    /// <param name="cancellationToken">Leaves the group.</param>
    /// <exception cref="CommandFailedException">A name is wrong, or the group was deleted.</exception>
    public IAsyncEnumerable<ReceivedEvent> ReceiveAsync(
        string topic, string group, string? member = null, CancellationToken cancellationToken = default) =>
        ReceiveAsync(topic, group, BatchRules.DefaultMaxEvents, member, cancellationToken);

    /// <summary>
    /// Joins a consumer group as a member that holds at most <paramref name="maxEvents"/> events, not 100. Give 1 for long jobs: then no
    /// event without a key waits at a busy member while another one is idle.
    /// </summary>
    [OverloadResolutionPriority(-1)]
    public IAsyncEnumerable<ReceivedEvent> ReceiveAsync(
        string topic, string group, int maxEvents, string? member = null, CancellationToken cancellationToken = default) =>
        new EachLoop<ReceivedEvent>(
            () => ReceiveAsync(new GroupReceiver(CallsOf(topic, group, member), Calls.Time, () => maxEvents), cancellationToken));

    /// <summary>Creates a topic, or replaces its options. What they do not keep is removed at once.</summary>
    public Task ConfigureAsync(string topic, TopicOptions options, CancellationToken cancellationToken = default) =>
        Calls.ReplaceOptionsAsync(new ConfigureTopic(topic, options), given: null, cancellationToken);

    /// <summary>All topics, ordered by name.</summary>
    public async Task<IReadOnlyList<TopicStatus>> ListAsync(CancellationToken cancellationToken = default) =>
        (await Calls.AskAsync<TopicStatuses>(new TopicStatusQuery(), Consistency.Linearizable, cancellationToken)).Topics;

    /// <summary>Deletes a topic with its events and groups. If it is published to again, its offsets go on.</summary>
    public Task DeleteAsync(string topic, CancellationToken cancellationToken = default) =>
        Calls.ChangeAsync(new DeleteTopic(topic), cancellationToken);

    /// <summary>Creates a group at <paramref name="from"/>, or replaces its options and leaves it where it is.</summary>
    public Task ConfigureGroupAsync(
        string topic, string group, GroupOptions options, StartAt from = default, CancellationToken cancellationToken = default) =>
        Calls.ReplaceOptionsAsync(new ConfigureGroup(topic, group, options, from), given: null, cancellationToken);

    /// <summary>The groups of a topic with their lag and members, ordered by name.</summary>
    public async Task<IReadOnlyList<GroupStatus>> ListGroupsAsync(string topic, CancellationToken cancellationToken = default) =>
        (await Calls.AskAsync<GroupStatuses>(new GroupStatusQuery(topic), Consistency.Linearizable, cancellationToken)).Groups;

    /// <summary>Moves a group, forwards or back. Its members cannot settle what they hold any more.</summary>
    public Task SeekAsync(string topic, string group, StartAt to, CancellationToken cancellationToken = default) =>
        Calls.ChangeAsync(new SeekGroup(topic, group, to), cancellationToken);

    /// <summary>Hands dead letters to their group again, or discards them. Without offsets it means all.</summary>
    /// <returns>How many. A dead letter whose event and copy are both removed is forgotten, and not counted.</returns>
    public async Task<int> RedriveAsync(
        string topic, string group, IReadOnlyList<long>? offsets = null, bool discard = false,
        CancellationToken cancellationToken = default) =>
        (await Calls.RedriveAsync(topic, group, offsets, discard, cancellationToken)).Count;

    /// <summary>Deletes a group. Its dead-letter topic stays.</summary>
    public Task DeleteGroupAsync(string topic, string group, CancellationToken cancellationToken = default) =>
        Calls.ChangeAsync(new DeleteGroup(topic, group), cancellationToken);

    private static async IAsyncEnumerable<ReceivedEvent> ReceiveAsync(
        GroupReceiver receiver, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var held in receiver.ReceiveAsync(cancellation))
        {
            yield return new ReceivedEvent(held);
        }
    }
}
