using ActorCluster.Client;

namespace ActorCluster.Billing;

public enum Plan
{
    Basic,
    Team,
}

public enum SubscriptionStatus
{
    Active,
    Suspended,
    Closed,
}

[Topic("billing-subscriptions")]
public interface ISubscriptionEvent;

public sealed record Subscribed(Plan Plan, Card Card) : ISubscriptionEvent;
public sealed record PlanChanged(Plan Plan) : ISubscriptionEvent;
public sealed record Canceled : ISubscriptionEvent;
public sealed record Resumed : ISubscriptionEvent;
public sealed record Renewed : ISubscriptionEvent;
public sealed record Suspended : ISubscriptionEvent;
public sealed record Reinstated : ISubscriptionEvent;
public sealed record Closed : ISubscriptionEvent;

/// <summary>
/// One customer's subscription, through all its returns. A cancel only marks it, and its <see cref="Renewal"/> closes it when the paid
/// month is over. So that workflow runs for as long as the subscription is not closed.
/// </summary>
public sealed record Subscription(Plan Plan, Card Card, SubscriptionStatus Status, bool IsCanceled, int Invoices)
{
    public static Subscription Create(Subscribed first) => new(first.Plan, first.Card, SubscriptionStatus.Active, false, Invoices: 0);

    public Subscription Apply(Subscribed again) => Create(again) with { Invoices = Invoices };

    public Subscription Apply(PlanChanged changed) => this with { Plan = changed.Plan };

    public Subscription Apply(Canceled canceled) => this with { IsCanceled = true };

    public Subscription Apply(Resumed resumed) => this with { IsCanceled = false };

    public Subscription Apply(Renewed renewed) => this with { Invoices = Invoices + 1 };

    public Subscription Apply(Suspended suspended) => this with { Status = SubscriptionStatus.Suspended };

    public Subscription Apply(Reinstated reinstated) => this with { Status = SubscriptionStatus.Active };

    public Subscription Apply(Closed closed) => this with { Status = SubscriptionStatus.Closed };

    // The customer's decisions. Each is safe to repeat.
    public static ISubscriptionEvent[] Subscribe(Subscription? subscription, Plan plan, Card card) => subscription switch
    {
        null or { Status: SubscriptionStatus.Closed } => [new Subscribed(plan, card)],
        { IsCanceled: true } => [new Resumed(), .. ChangePlan(subscription, plan)],
        _ => [],
    };

    public static ISubscriptionEvent[] ChangePlan(Subscription? subscription, Plan plan) =>
        subscription is { Status: not SubscriptionStatus.Closed } && subscription.Plan != plan ? [new PlanChanged(plan)] : [];

    public static ISubscriptionEvent[] Cancel(Subscription? subscription) =>
        subscription is { Status: not SubscriptionStatus.Closed, IsCanceled: false } ? [new Canceled()] : [];

    // The workflow's decisions.
    public static ISubscriptionEvent[] Renew(Subscription? subscription) => subscription switch
    {
        null => [],
        { IsCanceled: true } => [new Closed()],
        _ => [new Renewed()],
    };

    public static ISubscriptionEvent[] Review(Subscription? subscription, bool isOverdue) => (subscription, isOverdue) switch
    {
        ({ IsCanceled: true }, true) => [new Closed()],
        ({ Status: SubscriptionStatus.Active }, true) => [new Suspended()],
        ({ Status: SubscriptionStatus.Suspended }, false) => [new Reinstated()],
        _ => [],
    };
}
