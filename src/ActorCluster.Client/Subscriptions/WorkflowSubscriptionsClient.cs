using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <inheritdoc />
internal sealed class WorkflowSubscriptionsClient(ClusterCalls calls) : IWorkflowSubscriptionsClient
{
    public async Task PutAsync(WorkflowSubscription subscription, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(subscription);
        var body = Json.Write(json =>
        {
            json.WriteText("workflow", subscription.Workflow);
            json.WriteString("action", subscription.Action.ToString().ToLowerInvariant());
            json.WriteOptional("eventType", subscription.EventType);
            json.WriteOptional("version", subscription.Version);
            json.WriteOptional("eventName", subscription.EventName);
            json.WriteBoolean("idFromKey", subscription.IdFromKey);
            json.WriteBoolean("fromFirst", subscription.FromFirst);
        });
        var request = new ApiRequest(HttpMethod.Put, PathOf(subscription.Topic, subscription.Group), body);
        await calls.SendAsync(request, Repetition.Idempotent, cancellationToken).ConfigureAwait(false);
    }

    public async Task<IReadOnlyList<WorkflowSubscription>> ListAsync(CancellationToken cancellationToken = default)
    {
        var response = await calls.GetAsync("/v1/workflow-subscriptions", cancellationToken).ConfigureAwait(false);
        return
        [
            .. response.GetProperty("subscriptions").EnumerateArray().Select(each =>
                new WorkflowSubscription(each.Text("topic")!, each.Text("group")!, each.Text("workflow")!, each.Word<EventAction>("action"))
                {
                    EventType = each.Text("eventType"),
                    Version = each.Text("version"),
                    IdFromKey = each.GetProperty("idFromKey").GetBoolean(),
                    EventName = each.Text("eventName"),
                }),
        ];
    }

    public Task<bool> DeleteAsync(string topic, string group, CancellationToken cancellationToken = default) =>
        calls.DeleteAsync(PathOf(topic, group), cancellationToken);

    private static string PathOf(string topic, string group) =>
        $"/v1/topics/{ApiRequest.Escape("topic", topic)}/groups/{ApiRequest.Escape("group", group)}/workflow";
}
