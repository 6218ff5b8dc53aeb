using ActorCluster.Core.Events;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Subscriptions;

/// <summary>The subscriptions in the store.</summary>
internal static class SubscriptionTable
{
    /// <summary>Topic, group → <see cref="Subscription"/>.</summary>
    public static readonly HeapTable Rows = new(new(164), HeapKind.Subscriptions, RowBytes: 8 << 10, Factor: 4);

    public static Subscription? Find(IStoreReader store, string topic, string group) =>
        store.Get(Rows.Table, KeyOf(topic, group)) is { } row ? SubscriptionCoding.ReadRow(row) : null;

    public static IEnumerable<Subscription> All(IStoreReader store) =>
        store.Rows(Rows.Table, [], []).Select(row => SubscriptionCoding.ReadRow(row.Value));

    public static bool HasGroup(RuleContext context, string topic, string group) =>
        context.Get<EventStore>().TopicOf(topic).Groups.ContainsKey(group);

    public static void Put(RuleContext context, Subscription subscription)
    {
        Rows.Put(context, KeyOf(subscription.Topic, subscription.Group), SubscriptionCoding.Row(subscription).Span);
        context.Notify(new SubscriptionsTouched());
    }

    public static void Delete(RuleContext context, string topic, string group)
    {
        Rows.Delete(context, KeyOf(topic, group));
        context.Notify(new SubscriptionsTouched());
    }

    private static StoreKey KeyOf(string topic, string group) => new StoreKey().Text(topic).Text(group);
}

/// <summary>Asks for all subscriptions.</summary>
internal sealed record SubscriptionsQuery : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new DeferredResult(context.Store, rows => (new FoundSubscriptions([.. SubscriptionTable.All(rows)]), null)) { IsBrief = true },
            null);
}

/// <summary>Asks for one subscription; the result is empty if it does not exist.</summary>
internal sealed record SubscriptionQuery(string Topic, string Group) : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new FoundSubscriptions(SubscriptionTable.Find(context.Store, Topic, Group) is { } found ? [found] : []), null);
}

internal sealed record FoundSubscriptions(IReadOnlyList<Subscription> Subscriptions) : QueryResult;

/// <summary>Published after a batch that has put or deleted a subscription.</summary>
internal sealed record SubscriptionsTouched;
