using ActorCluster.Client.Messages;
using ActorCluster.Core;
using ActorCluster.Core.Spaces;
using ActorCluster.Http;
using ActorCluster.Machine;
using ActorCluster.Routing;
using ActorCluster.Spaces.Transport;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Routing.AccessRule;

namespace ActorCluster.Spaces.Forwarding;

/// <summary>The routes of the rules that forward another space's events into the selected one.</summary>
internal sealed class ForwardsApi(IReplica log, string ownSpace, PlanView plans, ForwardCalls sources, TimeProvider time)
{
    private const string One = "/v1/topics/{topic}/forwards/{space}/{source}";

    public static void Declare(HttpRoutes<ForwardsApi> web)
    {
        web.Strict("GET", "/v1/forwards", api => api.ListAsync, Root, Audited.No,
            new("listForwards", "Lists the rules that forward events into this space", typeof(ForwardList)) { IsRead = true });
        web.Strict("PUT", One, api => api.PutAsync, Root, Audited.As("forward.put"),
            new("addForward", "Copies each event of another space's topic once", typeof(ForwardReply), typeof(ForwardBody))
            {
                IsBodyOptional = true,
            });
        web.Strict("DELETE", One, api => api.DeleteAsync, Root,
            Audited.As("forward.delete"), new("deleteForward", "Ends a forwarding", typeof(ForwardReply)));
    }

    private static ForwardRule RuleOf(HttpContext context) =>
        new(context.NameInPath("topic"), context.NameInPath("space"), context.NameInPath("source"), SourceId: 0);

    private static ForwardReply ReplyOf(ForwardRule rule) => new(rule.Topic, rule.SourceSpace, rule.SourceTopic, rule.Position);

    private async Task ListAsync(HttpContext context)
    {
        var answer = await log.ReadAsync(context, new ForwardsQuery());
        await HttpReads.WriteAsync(context, answer, new ForwardList([.. ((FoundForwards)answer.Result!).Rules.Select(ReplyOf)]));
    }

    private async Task PutAsync(HttpContext context)
    {
        var (rule, body) = (RuleOf(context), await context.BodyAsync<ForwardBody>());
        if ((Names.Check("topic", rule.SourceTopic)?.Message ?? (rule.SourceSpace == ownSpace ? "name another space" : null)) is { } wrong)
        {
            throw new BadRequestException($"the source is invalid: {wrong}");
        }

        if (Names.Check("topic", rule.Topic) is { } invalid)
        {
            throw new BadRequestException(invalid.Message);
        }

        var id = rule.SourceSpace == Space.Default ? 0 : (await plans.FindServedAsync(rule.SourceSpace, context.RequestAborted))?.Id;
        rule = rule with { SourceId = id ?? throw new BadRequestException($"there is no space '{rule.SourceSpace}'") };
        rule = await AskSourceAsync(body.FromFirst ? ForwardVerb.BeginAtFirst : ForwardVerb.BeginNow, rule, context.RequestAborted);
        await ChangeAsync(new PutForward(rule), context.RequestAborted);
        await HttpReplies.WriteAsync(context, ReplyOf(await FindAsync(rule, context.RequestAborted) ?? rule));
    }

    private async Task DeleteAsync(HttpContext context)
    {
        // The source's group goes first, so that a request that has failed halfway can be repeated.
        var found = await FindAsync(RuleOf(context), context.RequestAborted);
        if (found is not null && (found.SourceId == 0 || plans.Current.Find(found.SourceSpace)?.Id == found.SourceId))
        {
            await AskSourceAsync(ForwardVerb.End, found, context.RequestAborted);
        }

        var rule = found ?? RuleOf(context);
        await ChangeAsync(new DeleteForward(rule), context.RequestAborted);
        await HttpReplies.WriteAsync(context, ReplyOf(rule));
    }

    private async Task<ForwardRule?> FindAsync(ForwardRule like, CancellationToken cancellation) =>
        ((FoundForwards)(await log.ReadAsync(new ForwardsQuery(), Consistency.Linearizable, cancellation)).Result!).Rules
            .FirstOrDefault(rule => rule.Key == like.Key);

    private async Task ChangeAsync(ForwardOperation change, CancellationToken cancellation) =>
        (await log.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), SpaceKinds.ToWire(change)), cancellation))
            .EnsureSuccess();

    private async Task<ForwardRule> AskSourceAsync(ForwardVerb verb, ForwardRule rule, CancellationToken cancellation)
    {
        try
        {
            return (await sources.AskAsync(new(verb, rule, ownSpace), cancellation)).Rule;
        }
        catch (RelayException cause)
        {
            throw new ReadUnavailableException($"space '{rule.SourceSpace}' does not answer: {cause.Message}");
        }
    }
}
