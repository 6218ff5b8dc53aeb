using System.Buffers.Text;
using ActorCluster.Core;
using ActorCluster.Core.Audit;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Audit;

/// <summary><c>GET /v1/audit</c>.</summary>
internal sealed class AuditApi(IReplica replica, AuditTrail trail, TimeProvider time)
{
    public const int LargestPage = 1000;

    private const int DefaultLimit = 100;
    private const string TimeForms = "a time such as 2030-01-31T12:00:00Z, or a duration before now such as 2h";

    public static void Declare(HttpRoutes<AuditApi> web) =>
        web.Strict("GET", "/v1/audit", api => api.SearchAsync, AccessRule.Administrator, Audited.No,
            new("searchAudit", "Searches the space's audit trail, the newest record first", typeof(AuditReply))
            {
                IsRead = true,
                Query =
                [
                    "user",
                    new("action", typeof(string)) { Description = "Such as topic.delete, or topic for all topic.* actions" },
                    QueryParameter.OneOf("outcome", Words.All<AuditOutcome>()),
                    new("text", typeof(string)) { Description = "A part of the target, details, reasons, name or address" },
                    new("since", typeof(string)) { Description = $"Inclusive: {TimeForms}" },
                    new("until", typeof(string)) { Description = $"Exclusive: {TimeForms}" },
                    "after",
                    new("limit", typeof(int)),
                ],
            });

    private static string? TextOf(HttpContext context, string name) =>
        context.Request.Query[name].ToString() is { Length: > 0 } text ? text : null;

    private async Task SearchAsync(HttpContext context)
    {
        var after = TextOf(context, "after");
        if (after is not null && !Base64Url.IsValid(after))
        {
            throw new BadRequestException("the query parameter after must be the field next of an earlier response");
        }

        var query = new AuditQuery(Choices.Count(context, "limit", DefaultLimit, 1, LargestPage))
        {
            User = TextOf(context, "user"),
            Action = TextOf(context, "action"),
            Outcome = Choices.Parse<AuditOutcome>("outcome", TextOf(context, "outcome")),
            Text = TextOf(context, "text"),
            SinceUnixMs = UnixMsOf(context, "since") ?? 0,
            UntilUnixMs = UnixMsOf(context, "until") ?? long.MaxValue,
            After = after is null ? null : Base64Url.DecodeFromChars(after),
            Waiting = trail.Waiting(),
        };
        var answer = await replica.ReadAsync(context, query);
        var page = (AuditPage)answer.Result!;
        var next = page.Next is null ? null : Base64Url.EncodeToString(page.Next);
        AuditEntry[] records = [.. page.Records.Select(record => AuditEntry.Of(record, trail.Space))];
        await HttpReads.WriteAsync(context, answer, new AuditReply(records, next));
    }

    private long? UnixMsOf(HttpContext context, string name)
    {
        if (TextOf(context, name) is not { } text)
        {
            return null;
        }

        if (DurationText.Parse(text) is { } age)
        {
            return time.GetUtcNow().ToUnixTimeMilliseconds() - (long)age.TotalMilliseconds;
        }

        return TimeText.ParseArgument(text)?.ToUnixTimeMilliseconds() ?? throw new BadRequestException($"{name} must be {TimeForms}");
    }
}

internal sealed record AuditReply(AuditEntry[] Records, string? Next);
