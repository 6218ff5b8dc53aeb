using ActorCluster.Access;
using ActorCluster.Core;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Records;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Workflows.Routes;

/// <summary>Reads the parameters that the routes of workflows share.</summary>
internal static class WorkflowRequest
{
    public const string AnyProblem = "any";

    private const int DefaultLimit = 100;
    private const int LargestPage = 1000;

    public static string IdOf(HttpContext context) => context.NameInPath("id");

    public static int LimitOf(HttpContext context) => Choices.Count(context, "limit", DefaultLimit, 1, LargestPage);

    public static string? TextOf(HttpContext context, string name) =>
        context.Request.Query[name].ToString() is { Length: > 0 } text ? text : null;

    public static bool FlagOf(HttpContext context, string name) => QueryParameters.Flag(context.Request, name) ?? false;

    /// <summary>The body, which must be JSON; null if there is none.</summary>
    public static async Task<string?> JsonOfAsync(HttpContext context)
    {
        var text = await JsonBodies.TextAsync(context);
        if (text.Length > 0 && JsonText.ProblemIn(System.Text.Encoding.UTF8.GetBytes(text)) is { } problem)
        {
            throw new BadRequestException($"the body is not JSON: {problem}");
        }

        return text.Length == 0 ? null : text;
    }

    /// <summary>One page of the instances that the request's filters match.</summary>
    public static WorkflowsQuery FilterOf(HttpContext context, TimeProvider time) => new(LimitOf(context))
    {
        Statuses = Choices.Parse<WorkflowStatus>("status", TextOf(context, "status"))?.AsSet() ?? WorkflowStatuses.All,
        Name = TextOf(context, "name"),
        IdPrefix = TextOf(context, "prefix"),
        Activity = TextOf(context, "activity"),
        Problems = TextOf(context, "problem") switch
        {
            null => null,
            AnyProblem => Enum.GetValues<WaitProblem>(),
            var word => [Choices.Parse<WaitProblem>("problem", word)!.Value],
        },
        Tags = [.. context.Request.Query["tag"].Where(tag => !string.IsNullOrEmpty(tag)).Select(tag => TagOf(tag!))],
        CreatedFromUnixMs = UnixMsOf(context, "createdFrom", time) ?? 0,
        CreatedToUnixMs = UnixMsOf(context, "createdTo", time) ?? long.MaxValue,

        // An instance that has not ended has 0 as its end.
        EndedFromUnixMs = UnixMsOf(context, "endedFrom", time) ?? (TextOf(context, "endedTo") is null ? 0 : 1),
        EndedToUnixMs = UnixMsOf(context, "endedTo", time) ?? long.MaxValue,
        WaitingSinceUnixMs = UnixMsOf(context, "waited", time),
        After = TextOf(context, "after"),
    };

    /// <summary>A user who may read only some workflows learns nothing of workers or of other instances.</summary>
    public static WaitDepth DepthOf(HttpContext context) => WaitDepth.ForOne with
    {
        HidesOthers = context.Features.Get<Caller>()?.Grants.Allow(KeyAccess.Read, WorkflowPermissions.All) == false,
    };

    public static Rejection NotFound(string id) =>
        new(RejectionReason.NotFound, $"{(WorkflowNames.IsEntity(id) ? "entity" : "workflow")} '{id}' does not exist");

    private static (string Name, string? Value) TagOf(string text) =>
        text.Split('=', 2) is [var name, var value] ? (name, value) : (text, null);

    /// <summary>The parameter is a time, or a duration that counts back from now.</summary>
    private static long? UnixMsOf(HttpContext context, string name, TimeProvider time)
    {
        if (TextOf(context, name) is not { } text)
        {
            return null;
        }

        var parsed = DurationText.Parse(text) is { } age ? time.GetUtcNow() - age : TimeText.ParseArgument(text);
        if (parsed is not { } at)
        {
            throw new BadRequestException($"the filter {name} must be a time such as 2030-01-31T12:00:00Z, or a duration such as 2h");
        }

        return Math.Max(1, at.ToUnixTimeMilliseconds());
    }
}
