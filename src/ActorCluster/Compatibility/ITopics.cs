using System.ComponentModel;
using System.Runtime.CompilerServices;
using ActorCluster.Core.Events;
using ActorCluster.Machine.Wire;

namespace ActorCluster.Events;

/// <summary>Topics and consumer groups, for programs that have them injected. <see cref="Topics"/> says more of each.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface ITopics
{
    /// <inheritdoc cref="Topics.PublishAsync(string, IEnumerable{NewEvent}, CancellationToken)"/>
    Task<Answer> PublishAsync(string topic, IEnumerable<NewEvent> events, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Topics.SubscribeAsync"/>
    IAsyncEnumerable<Event> SubscribeAsync(string topic, Offset from, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Topics.FetchAsync"/>
    Task<Answer> FetchAsync(
        string topic, string group, string member, int maxEvents, TimeSpan wait, TimeSpan? redeliverAfter = null,
        CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Topics.AcknowledgeAsync"/>
    Task<Answer> AcknowledgeAsync(string topic, string group, string member, Offset offset, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Topics.ConsumeAsync"/>
    IAsyncEnumerable<ConsumedEvent> ConsumeAsync(string topic, string group, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="Topics.PublishAllAsync"/>
    Task<IReadOnlyList<Published>> PublishAllAsync(IEnumerable<Publish> batches, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <inheritdoc cref="Topics.PutAndPublishAsync"/>
    Task<bool> PutAndPublishAsync(
        string key, ReadOnlyMemory<byte> value, long version, IEnumerable<Publish> batches,
        CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <inheritdoc cref="Topics.SubscribeFromAsync"/>
    IAsyncEnumerable<Event> SubscribeFromAsync(string topic, StartAt from, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <inheritdoc cref="Topics.ReceiveAsync(string, string, string, CancellationToken)"/>
    IAsyncEnumerable<ReceivedEvent> ReceiveAsync(
        string topic, string group, string? member = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <inheritdoc cref="Topics.ReceiveAsync(string, string, int, string, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    IAsyncEnumerable<ReceivedEvent> ReceiveAsync(
        string topic, string group, int maxEvents, string? member = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <inheritdoc cref="Topics.ConfigureAsync"/>
    Task ConfigureAsync(string topic, TopicOptions options, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <inheritdoc cref="Topics.ListAsync"/>
    Task<IReadOnlyList<TopicStatus>> ListAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <inheritdoc cref="Topics.DeleteAsync"/>
    Task DeleteAsync(string topic, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <inheritdoc cref="Topics.ConfigureGroupAsync"/>
    Task ConfigureGroupAsync(
        string topic, string group, GroupOptions options, StartAt from = default, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <inheritdoc cref="Topics.ListGroupsAsync"/>
    Task<IReadOnlyList<GroupStatus>> ListGroupsAsync(string topic, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <inheritdoc cref="Topics.SeekAsync"/>
    Task SeekAsync(string topic, string group, StartAt to, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <inheritdoc cref="Topics.RedriveAsync"/>
    Task<int> RedriveAsync(
        string topic, string group, IReadOnlyList<long>? offsets = null, bool discard = false,
        CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <inheritdoc cref="Topics.DeleteGroupAsync"/>
    Task DeleteGroupAsync(string topic, string group, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}
