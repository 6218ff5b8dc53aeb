using ActorCluster.Access;
using ActorCluster.Audit;
using ActorCluster.Breakers;
using ActorCluster.Core.Events;
using ActorCluster.Http;
using ActorCluster.Peers;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Hosting.Dashboard;

/// <summary>What the page asks its node. None of it needs a leader: the page matters most when there is none.</summary>
internal sealed class PageApi(IReplica replica, AuthView auth, AccessGate gate, ReplicaGroup group, IPeerCalls peers)
{
    public const int RowsPerPage = 50;

    /// <summary><c>POST /ui/api/login</c>: {"user", "password"} gives {"token"}.</summary>
    public async Task LoginAsync(HttpContext context)
    {
        var body = await JsonBodies.ReadObjectAsync(context, "user", "password");
        var (user, password) = (JsonBodies.Text(body, "user"), JsonBodies.Text(body, "password"));
        await replica.TryCatchUpAsync(TimeProvider.System, context.RequestAborted);
        var state = auth.Current.State;
        if (!state.IsEnabled)
        {
            throw new BadRequestException("authentication is off: no login is needed");
        }

        try
        {
            await HttpReplies.WriteAsync(context, new { token = await gate.LogInAsync(context, user, password) });
        }
        catch (AccessRefusedException refusal)
        {
            await HttpReplies.FailAsync(context, StatusCodes.Status401Unauthorized, Client.ErrorCodes.Unauthenticated, refusal.Detail!);
        }
    }

    /// <summary><c>GET /ui/api/topics?prefix=&amp;from=</c>: one page of topics, each with its groups.</summary>
    public async Task TopicsAsync(HttpContext context)
    {
        var (prefix, from) = (context.Request.Query["prefix"].ToString(), context.Request.Query["from"].ToString());
        var viewer = new Viewer(gate.GrantsOf(context));
        var query = new TopicStatusQuery { Prefix = prefix, From = from, Limit = RowsPerPage + 1, Includes = viewer.MayReadTopic };
        var found = ((TopicStatuses)(await replica.ReadAsync(context, query)).Result!).Topics;
        var topics = await Task.WhenAll(found.Take(RowsPerPage).Select(async topic =>
        {
            var answer = await replica.ReadAsync(new GroupStatusQuery(topic.Topic), Consistency.Local, context.RequestAborted);
            var groups = (answer.Result as GroupStatuses)?.Groups ?? [];
            return new
            {
                topic.Topic,
                topic.Events,
                topic.Bytes,
                Groups = groups.Count,
                Lag = groups.Max(each => (long?)each.Lag),
                DeadLetters = groups.Sum(each => (long)each.DeadLetters),
            };
        }));
        await HttpReplies.WriteAsync(context, new { topics, next = found.ElementAtOrDefault(RowsPerPage)?.Topic });
    }

    /// <summary><c>POST /ui/api/breakers/isolate</c> and <c>reset</c>: {"node", "name"}. The breaker may be any member's.</summary>
    public async Task MoveBreakerAsync(HttpContext context, BreakerMove move)
    {
        var body = await JsonBodies.ReadObjectAsync(context, "node", "name");
        var (at, name) = (JsonBodies.Text(body, "node"), JsonBodies.Text(body, "name"));
        AuditedCall.NameTarget($"{name} at {at}");
        var member = group.Members.Members.FirstOrDefault(each => each.Name.Name == at)
            ?? throw new BadRequestException($"there is no member '{at}'");
        var unchanged = await BreakerQuestions.FindUnchangedAsync(peers, member.Name, move, name);
        await ((await peers.AskAsync(member.Name, BreakerQuestions.MoveExisting, new(move, name))).Value switch
        {
            null => HttpReplies.FailAsync(
                context, StatusCodes.Status504GatewayTimeout, "outcome_unknown", $"{at} does not answer; its breaker may still be moved"),
            { Breakers: [var moved] } => Changes.WriteAsync(context, moved, unchanged),
            _ => HttpReplies.FailAsync(context, StatusCodes.Status404NotFound, "not_found", $"{at} has no breaker '{name}'"),
        });
    }
}
