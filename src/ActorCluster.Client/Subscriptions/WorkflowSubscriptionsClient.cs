using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Subscriptions;

/// <inheritdoc />
internal sealed class WorkflowSubscriptionsClient(ClusterCalls calls) : IWorkflowSubscriptionsClient
{
    public async Task PutAsync(WorkflowSubscription subscription, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(subscription);
        var body = Json.Of(new SubscriptionBody(
            subscription.Workflow, Json.WordOf(subscription.Action), subscription.EventType, subscription.Version, subscription.IdFromKey,
            subscription.EventName, subscription.FromFirst));
        var request = new ApiRequest(HttpMethod.Put, PathOf(subscription.Topic, subscription.Group), body);
        await calls.SendAsync(request, Repetition.Idempotent, cancellationToken).ConfigureAwait(false);
    }

    public async Task<IReadOnlyList<WorkflowSubscription>> ListAsync(CancellationToken cancellationToken = default)
    {
        var response = await calls.GetAsync("/v1/workflow-subscriptions", cancellationToken).ConfigureAwait(false);
        return response.Read<WorkflowSubscription[]>("subscriptions");
    }

    public Task<bool> DeleteAsync(string topic, string group, CancellationToken cancellationToken = default) =>
        calls.DeleteAsync(PathOf(topic, group), cancellationToken);

    private static string PathOf(string topic, string group) =>
        $"/v1/topics/{ApiRequest.Escape("topic", topic)}/groups/{ApiRequest.Escape("group", group)}/workflow";
}
