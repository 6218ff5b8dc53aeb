using ActorCluster.Access;
using ActorCluster.Audit;
using ActorCluster.Client.Messages;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Subscriptions;
using ActorCluster.Events.Routes;
using ActorCluster.Http;
using ActorCluster.Machine;
using ActorCluster.Routing;
using ActorCluster.Workflows;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Subscriptions;

/// <summary>The routes that subscribe workflows to topics.</summary>
internal sealed class SubscriptionsApi(IReplica replica, TimeProvider time)
{
    private const string One = "/v1/topics/{topic}/groups/{group}/workflow";

    public static void Declare(HttpRoutes<SubscriptionsApi> web)
    {
        web.Strict("PUT", One, api => api.PutAsync, AccessRule.Request(CheckPutAsync), Audited.As("subscription.put"),
            new("subscribeWorkflow", "Starts or signals a workflow for each event", typeof(SubscriptionReply), typeof(SubscriptionBody)));
        web.Strict("DELETE", One, api => api.DeleteAsync, EventRoutes.OfGroup, Audited.As("subscription.delete"),
            new("unsubscribeWorkflow", "Deletes a subscription with its group", typeof(SubscriptionDeleted)));
        web.Strict("GET", "/v1/workflow-subscriptions", api => api.ListAsync, AccessRule.Needs(KeyAccess.Read, "+workflows/*"), Audited.No,
            new("listWorkflowSubscriptions", "Lists the subscriptions of workflows", typeof(SubscriptionList)) { IsRead = true });
    }

    private static async ValueTask CheckPutAsync(Caller caller, HttpContext context)
    {
        await NamedPermissions.CheckGroupAsync(caller, context.NameInPath("topic"), context.NameInPath("group"));
        var body = await AccessRule.PeekAsync(context, TypedBodies.BodyAsync<SubscriptionBody>);
        caller.Require(KeyAccess.Write, WorkflowPermissions.Of(body.Workflow));
    }

    private static SubscriptionReply ReplyOf(Subscription each) => new(
        each.Topic, each.Group, each.Workflow, Words.Of(each.Action), OrNull(each.EventType), OrNull(each.Version), each.IsKeyId,
        OrNull(each.SignalName), OrNull(each.Owner));

    private static string? OrNull(string text) => text.Length == 0 ? null : text;

    private async Task PutAsync(HttpContext context)
    {
        var body = await context.BodyAsync<SubscriptionBody>();
        var action = Choices.Parse<SubscriptionAction>("action", body.Action) ?? SubscriptionAction.Start;
        var subscription = new Subscription(context.NameInPath("topic"), context.NameInPath("group"), action, body.Workflow)
        {
            EventType = body.EventType ?? "",
            Version = body.Version ?? "",
            IsKeyId = body.IdFromKey,
            SignalName = body.EventName ?? "",
            Owner = context.Features.Get<Caller>()?.Owner ?? "",
        };
        AuditedCall.NameDetails(
            ("action", action), ("workflow", body.Workflow), ("eventType", body.EventType), ("version", body.Version),
            ("idFromKey", body.IdFromKey), ("eventName", body.EventName), ("fromFirst", body.FromFirst));
        await ChangeAsync(context, new PutSubscription(subscription, body.FromFirst), ReplyOf(subscription));
    }

    private Task DeleteAsync(HttpContext context)
    {
        var (topic, group) = (context.NameInPath("topic"), context.NameInPath("group"));
        return ChangeAsync(context, new DeleteSubscription(topic, group), new SubscriptionDeleted(topic, group));
    }

    private async Task ListAsync(HttpContext context)
    {
        var answer = await replica.ReadAsync(context, new SubscriptionsQuery());
        var found = ((FoundSubscriptions)answer.Result!).Subscriptions;
        await HttpReads.WriteAsync(context, answer, new SubscriptionList([.. found.Select(ReplyOf)]));
    }

    private async Task ChangeAsync(HttpContext context, SubscriptionOperation change, object reply)
    {
        var command = CommandBytes.Of(time.GetUtcNow(), SubscriptionKinds.ToWire(change));
        (await replica.ExecuteAsync(command, context.RequestAborted)).EnsureSuccess();
        await HttpReplies.WriteAsync(context, reply);
    }
}
