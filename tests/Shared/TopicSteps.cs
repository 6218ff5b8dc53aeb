using System.Runtime.CompilerServices;
using ActorCluster.Core.Events;
using ActorCluster.Events;
using ActorCluster.Machine.Wire;

namespace ActorCluster;

/// <summary>Prepares and inspects the topics of a service. Unlike a client, these steps need no pipeline and repeat nothing.</summary>
internal static class TopicSteps
{
    extension(TopicService topics)
    {
        public Task<Answer> PublishAsync(string topic, IEnumerable<NewEvent> events) =>
            topics.PublishAsync(new Publish(topic, [.. events]), default);

        public Task ChangeAsync(TopicChange change) => topics.Calls.ChangeAsync(change, default);

        public Task ConfigureAsync(string topic, TopicOptions options) => topics.ChangeAsync(new ConfigureTopic(topic, options));

        public Task ConfigureGroupAsync(string topic, string group, GroupOptions options, StartAt from = default) =>
            topics.ChangeAsync(new ConfigureGroup(topic, group, options, from));

        public async Task<IReadOnlyList<TopicStatus>> ListAsync() =>
            (await topics.Calls.AskAsync<TopicStatuses>(new TopicStatusQuery(), Consistency.Linearizable, default)).Topics;

        public async Task<IReadOnlyList<GroupStatus>> ListGroupsAsync(string topic) =>
            (await topics.Calls.AskAsync<GroupStatuses>(new GroupStatusQuery(topic), Consistency.Linearizable, default)).Groups;

        public async IAsyncEnumerable<Event> SubscribeAsync(
            string topic, Offset from, [EnumeratorCancellation] CancellationToken stop = default)
        {
            await foreach (var page in topics.PagesAsync(topic, from, skipsRemoved: false, stop))
            {
                foreach (var each in page)
                {
                    yield return each;
                }
            }
        }
    }
}
