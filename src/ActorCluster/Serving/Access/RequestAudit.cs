using ActorCluster.Audit;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Audit;
using ActorCluster.Grpc;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.AspNetCore.WebUtilities;

namespace ActorCluster.Access;

/// <summary>
/// Records one replica's HTTP requests and gRPC calls, as their routes declare. Of the query, a record gets only the operator's reason.
/// The rest, the body and a handler's error message can hold data, such as the key of an erased stream.
/// </summary>
internal sealed class RequestAudit(AuditTrail trail, LoginAudit logins, Func<AuditRecord, Task> writeAhead)
{
    public LoginAudit Logins => logins;

    public static AuditCaller CallerOf(HttpContext context) => OwnCaller.HasSent(context)
        ? AuditCaller.Host
        : LoginAudit.CallerOf(context.Features.Get<Login>(), context.Connection.RemoteIpAddress, ProtocolOf(context));

    /// <summary>Answers a request whose route is audited.</summary>
    public async Task RunAsync(HttpContext context, Route route, Func<Task> answer)
    {
        var declared = route.Audit.Action is { } action ? DeclaredBy(context, route, action) : null;
        var call = AuditedCall.Current = new AuditedCall(trail, () => CallerOf(context), declared);
        var result = (Outcome: AuditOutcome.Unknown, Reason: "aborted");
        try
        {
            await answer();
            result = route is GrpcRoute ? ResultOfGrpc(context) : ResultOfHttp(context.Response.StatusCode);
        }
        finally
        {
            call.End(result.Outcome, result.Reason);
        }
    }

    /// <summary>The same for a call that the node's own host has passed as an object.</summary>
    public async Task<T> RunOwnAsync<T>(GrpcRoute method, Func<Task<T>> answer)
    {
        var declared = method.Audit.Action is { } action ? new AuditedChange(action, "") : null;
        var call = AuditedCall.Current = new AuditedCall(trail, () => AuditCaller.Host, declared);
        try
        {
            await BeginAsync(method);
            var response = await answer();
            call.End(AuditOutcome.Succeeded, "");
            return response;
        }
        catch (GrpcException refusal)
        {
            var (outcome, reason) = ResultOfGrpc(refusal.Code, refusal.Message);
            call.End(outcome, reason);
            throw;
        }
    }

    /// <summary>Precedes the handler of an admitted request.</summary>
    public Task BeginAsync(Route route) =>
        route.Audit.IsBesideLog ? AuditedCall.Current!.BeginBesideLogAsync(writeAhead) : Task.CompletedTask;

    public void NoteUse(HttpContext context, Login login) =>
        logins.NoteUse(login, context.Connection.RemoteIpAddress, ProtocolOf(context));

    public void NoteLogin(HttpContext context, Login login) =>
        logins.NoteLogin(login, context.Connection.RemoteIpAddress, ProtocolOf(context));

    /// <param name="context">The request.</param>
    /// <param name="refusal">Why it is refused.</param>
    /// <param name="claimed">The user that it names, who may not exist.</param>
    public void NoteRefusal(HttpContext context, AccessRefusedException refusal, string? claimed)
    {
        if (context.Features.Get<Login>() is null)
        {
            AuditedCall.Current?.Dismiss();
            logins.NoteDenial(claimed, context.Connection.RemoteIpAddress, ProtocolOf(context), NameOf(context.Request), refusal.Detail!);
        }
        else if (refusal.Code != GrpcStatusCode.NotFound)
        {
            NoteDenial(context, refusal.Detail!);
        }
    }

    public void NoteDenial(HttpContext context, string reason)
    {
        var call = AuditedCall.Current;
        call?.Dismiss();
        var change = call?.Declared ?? new(AuditedChange.Access, NameOf(context.Request));
        trail.AddThrottled(trail.Create(CallerOf(context), change, AuditOutcome.Denied, reason));
    }

    private static string ProtocolOf(HttpContext context) => GrpcEndpoint.IsGrpc(context.Request) ? "grpc" : "http";

    private static string NameOf(HttpRequest request) => $"{request.Method} {request.Path.Value}";

    private static AuditedChange DeclaredBy(HttpContext context, Route route, string action) =>
        new(action, TargetOf(context, route)) { OperatorReason = context.Request.Query[Audited.ReasonParameter].ToString() };

    private static string TargetOf(HttpContext context, Route route) =>
        string.Join('/', RoutePatternFactory.Parse(route.Path).Parameters.Select(part => context.NameInPath(part.Name)));

    private static (AuditOutcome, string) ResultOfHttp(int status) => status switch
    {
        < StatusCodes.Status400BadRequest => (AuditOutcome.Succeeded, ""),
        StatusCodes.Status504GatewayTimeout => (AuditOutcome.Unknown, "timed out"),
        _ => (AuditOutcome.Failed, $"{status} {ReasonPhrases.GetReasonPhrase(status)}"),
    };

    private static (AuditOutcome, string) ResultOfGrpc(HttpContext context)
    {
        var headers = context.Response.Headers;
        var end = headers.GrpcStatus.Count > 0 ? headers : context.Features.Get<IHttpResponseTrailersFeature>()?.Trailers ?? headers;
        var code = int.TryParse(end.GrpcStatus, out var number) ? (GrpcStatusCode)number : GrpcStatusCode.Cancelled;
        return ResultOfGrpc(code, end.GrpcMessage);
    }

    private static (AuditOutcome, string) ResultOfGrpc(GrpcStatusCode code, string? message) => code switch
    {
        GrpcStatusCode.Ok => (AuditOutcome.Succeeded, ""),
        GrpcStatusCode.Cancelled or GrpcStatusCode.DeadlineExceeded => (AuditOutcome.Unknown, "aborted"),
        GrpcStatusCode.Unavailable when message == GrpcException.TimedOutText => (AuditOutcome.Unknown, "timed out"),
        _ => (AuditOutcome.Failed, $"{code}"),
    };
}
