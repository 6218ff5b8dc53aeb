using ActorCluster.Access;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Events;
using ActorCluster.Core.Subscriptions;
using static ActorCluster.Access.NamedPermissions;
using Kind = ActorCluster.Events.Wire.TopicChange.KindOneofCase;

namespace ActorCluster.Events;

/// <summary>
/// Checks the management of a topic and its groups. A group can pass events on to a dead-letter topic, a webhook or a workflow, so its
/// manager also needs the permissions for those.
/// </summary>
internal static class ManagementPermissions
{
    public static async ValueTask CheckCommandAsync(Caller caller, Wire.TopicChange change)
    {
        switch (change.KindCase)
        {
            case Kind.ConfigureTopic or Kind.DeleteTopic:
                caller.RequireManager(change.Topic);
                break;
            case Kind.ConfigureGroup:
                await RequireGroupManagerAsync(caller, change.Topic, change.Group);
                RequireOptions(caller, change.Topic, ((ConfigureGroup)TopicChangeTranslation.ToCore(change)).Options);
                break;
            case Kind.DeleteGroup:
                await RequireGroupManagerAsync(caller, change.Topic, change.Group);
                break;
            default:
                caller.RequireRoot();
                break;
        }
    }

    /// <summary>Checks any change of a group, as the group is now.</summary>
    public static async ValueTask RequireGroupManagerAsync(Caller caller, string topic, string group)
    {
        caller.RequireManager(topic);
        var stored = (StoredOptions)(await caller.AskAsync(new StoredOptionsQuery(topic, group)))!;
        RequireDeadLetterTopic(caller, stored.Group);
        if (stored.Group?.Webhook is not null)
        {
            caller.RequireAdministrator();
        }

        var found = (FoundSubscriptions)(await caller.AskAsync(new SubscriptionQuery(topic, group)))!;
        if (found.Subscriptions is [var subscription])
        {
            caller.Require(KeyAccess.Write, Named($"+workflows/{subscription.Workflow}"));
        }
    }

    /// <summary>Checks a group's new options.</summary>
    public static void RequireOptions(Caller caller, string topic, GroupOptions options)
    {
        // Filters and dead letters reveal the topic's events.
        caller.Require(KeyAccess.Read, Named($"+topics/{topic}"));
        RequireDeadLetterTopic(caller, options);

        // A webhook makes the nodes call any address and read their environment.
        caller.RequireRoot(unless: options.Webhook is null);
    }

    private static void RequireDeadLetterTopic(Caller caller, GroupOptions? options)
    {
        if (options?.DeadLetterTopic is { } topic)
        {
            caller.Require(KeyAccess.Write, Named($"+topics/{topic}"));
        }
    }
}
