using System.CommandLine;
using ActorCluster.Client;
using ActorCluster.Client.Subscriptions;
using ActorCluster.Client.Values;
using ActorCluster.Server.Terminal;
using static ActorCluster.Server.Cli.Events.EventOptions;

namespace ActorCluster.Server.Cli.Workflows;

/// <summary>The subcommands of <c>actorcluster workflow</c> that connect topics to workflows.</summary>
internal static class WorkflowSubscriptionCommands
{
    private static readonly Argument<string> Group = new("group") { Description = "The subscription's consumer group" };

    public static Command Subscribe()
    {
        var workflow = new Argument<string>("workflow") { Description = "The workflow" };
        var signal = new Option<bool>("--signal") { Description = "Signal the instance whose ID is the event's key, instead of a start" };
        var type = Text("--type", "Only events of this type");
        var eventName = Text("--event-name", "The signal's name. Default: the event's type");
        var keyed = new Option<bool>("--id-from-key") { Description = "A new instance's ID is the event's key" };
        var version = Text("--workflow-version", "The version to start");
        var first = new Option<bool>("--from-first") { Description = "A new subscription begins with the topic's first event" };
        var command = new Command("subscribe", "Starts or signals a workflow for each event of a topic")
        {
            Topic, Group, workflow, signal, type, eventName, keyed, version, first,
        };
        return command.Printing(async (client, parsed, cancellation) =>
        {
            var subscription = new WorkflowSubscription(parsed.GetValue(Topic)!, parsed.GetValue(Group)!, parsed.GetValue(workflow)!)
            {
                Action = parsed.GetValue(signal) ? EventAction.Signal : EventAction.Start,
                EventType = parsed.GetValue(type),
                EventName = parsed.GetValue(eventName),
                IdFromKey = parsed.GetValue(keyed),
                Version = parsed.GetValue(version),
                FromFirst = parsed.GetValue(first),
            };
            await new WorkflowSubscriptionsClient(client).PutAsync(subscription, cancellation);
            return Printout.Done($"{subscription.Workflow} is subscribed to {subscription.Topic}");
        });
    }

    public static Command Unsubscribe() => new Command("unsubscribe", "Deletes a subscription with its group") { Topic, Group }.Printing(
        async (client, parsed, cancellation) =>
        {
            var (topic, group) = (parsed.GetValue(Topic)!, parsed.GetValue(Group)!);
            return await new WorkflowSubscriptionsClient(client).DeleteAsync(topic, group, cancellation)
                ? Printout.Done($"group {group} of {topic} is deleted")
                : throw new ActorClusterException(ErrorCodes.NotFound, $"no workflow is subscribed as group '{group}' of topic '{topic}'");
        });

    public static Command List() => new Command("subscriptions", "Lists the topics that start or signal workflows").Calling(
        (cluster, _) => cluster.WorkflowSubscriptions.ListAsync(),
        json =>
        {
            string[] fields = ["topic", "group", "action", "workflow", "eventType", "owner"];
            Tables.Print(
                ["topic", "group", "action", "workflow", "event type", "owner"],
                json.GetProperty("subscriptions").EnumerateArray(),
                each => fields.Select(field => PlainText.OneLine(each.Text(field) ?? "")));
        });
}
