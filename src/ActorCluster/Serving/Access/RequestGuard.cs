using System.Buffers;
using System.Diagnostics;
using System.IO.Pipelines;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Grpc;
using ActorCluster.Http;
using ActorCluster.Routing;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Access;

/// <summary>Checks every HTTP request and gRPC call against its route's <see cref="AccessRule"/>, before a handler sees it.</summary>
internal sealed class RequestGuard(Func<HttpContext, GrpcRoute, RequestTarget, Task> answerGrpc)
{
    public static async Task PassHttpAsync(HttpContext context, HttpRoute route, RequestTarget target, RequestDelegate next)
    {
        var rule = route.Access;
        var replica = target.Served;

        // Taken before the check, which may wait: a change meanwhile must start the guard, too.
        var auth = replica.View.Auth.Current;
        var isStream = rule.IsStream?.Invoke(context.Request) == true;
        var isChecked = auth.State.IsEnabled || !rule.IsDiagnosis || BarredRequest.Is(context);
        if (!replica.Gate.IsOpenTo(context) && rule.NeedsLoginAt(replica, context) && isChecked)
        {
            var isRead = route.About is { IsRead: true } || HttpMethods.IsGet(route.Method);
            var level = rule.IsLocal || isStream ? Consistency.Local
                : isRead ? AccessRule.LevelOfRead(context, Consistency.Linearizable)
                : Consistency.Linearizable;
            try
            {
                await AdmitAsync(context, route, target, level, message: null);
            }
            catch (AccessRefusedException refusal)
            {
                Record(context, target, refusal);
                await RefuseAsync(context, refusal);
                return;
            }

            Caller.RequestUser.Value = context.Features.Get<Caller>()?.Owner;
        }

        await replica.Gate.Audit.BeginAsync(route);
        await (rule.MayWait || isStream ? LongRequests.AnswerAsync(context, rule, auth.WhenReplaced, next) : next(context));
        if (context.Response.StatusCode == StatusCodes.Status403Forbidden)
        {
            replica.Gate.Audit.NoteDenial(context, "permission denied");
        }
    }

    public Task PassGrpcAsync(HttpContext context, GrpcRoute method, RequestTarget target)
    {
        if (LeaderLoss.RefusalOf(target.Served.View, context.Request.Headers) is { } refusal)
        {
            Refuse(context, refusal, target.Served, TimeSpan.Zero);
            return Task.CompletedTask;
        }

        if (method.Audit != Audited.No)
        {
            return PassAuditedAsync(context, method, target);
        }

        return target.Served.Gate.IsOpenTo(context) ? answerGrpc(context, method, target) : CheckAsync(context, method, target);
    }

    /// <summary>The same for a call of the node's own host, which needs no login.</summary>
    /// <exception cref="GrpcException">The call has failed.</exception>
    public static Task<IMessage> PassOwnAsync(UnaryCall call, GrpcRoute method, Func<Task<IMessage>> answer)
    {
        var replica = call.Target.Served;
        if (LeaderLoss.RefusalOf(replica.View, call.Headers) is { } refusal)
        {
            replica.Metrics.Grpc[GrpcErrors.OutcomeOf(refusal.Code)].Record(TimeSpan.Zero);
            throw refusal;
        }

        return method.Audit == Audited.No ? answer() : replica.Gate.Audit.RunOwnAsync(method, answer);
    }

    private static void Record(HttpContext context, RequestTarget target, AccessRefusedException refusal)
    {
        var gate = target.Served.Gate;
        var claimed = gate.Logins.ClaimedBy(context, target.CertificateOf(context), target.Served.View.Auth.Current.State);
        gate.Audit.NoteRefusal(context, refusal, claimed);
    }

    private static ValueTask AdmitAsync(HttpContext context, Route route, RequestTarget target, ReadDemand level, IMessage? message)
    {
        return target.Served.Gate.AdmitAsync(context, target.CertificateOf(context), level, CheckCallerAsync, route.Access.IsDiagnosis);

        ValueTask CheckCallerAsync(Caller caller)
        {
            if (route.Scope is RouteScope.Space or RouteScope.TaskHub)
            {
                caller.RequireNoStranger();
            }

            return route.Access.Check(caller, context, message);
        }
    }

    private static Task RefuseAsync(HttpContext context, AccessRefusedException refusal)
    {
        if (refusal.Code == GrpcStatusCode.PermissionDenied)
        {
            return HttpReplies.FailAsync(context, StatusCodes.Status403Forbidden, ErrorCodes.PermissionDenied, refusal.Detail!);
        }

        if (refusal.Code == GrpcStatusCode.NotFound)
        {
            return HttpReplies.FailAsync(context, StatusCodes.Status404NotFound, ErrorCodes.NotFound, refusal.Detail!);
        }

        // A script has a login form of its own, which the browser's dialog for Basic would cover.
        context.Response.Headers.WWWAuthenticate = context.Request.Headers.XRequestedWith.Count > 0 || refusal.IsOfProviderToken
            ? "Bearer realm=\"actorcluster\""
            : "Basic realm=\"actorcluster\", charset=\"UTF-8\"";
        return HttpReplies.FailAsync(context, StatusCodes.Status401Unauthorized, ErrorCodes.Unauthenticated, refusal.Detail!);
    }

    private static void Refuse(HttpContext context, GrpcException refusal, ServedReplica replica, TimeSpan after)
    {
        GrpcEndpoint.Refuse(context, refusal);
        replica.Metrics.Grpc[GrpcErrors.OutcomeOf(refusal.Code)].Record(after);
    }

    private Task PassAuditedAsync(HttpContext context, GrpcRoute method, RequestTarget target) =>
        target.Served.Gate.Audit.RunAsync(context, method, () =>
            target.Served.Gate.IsOpenTo(context) ? AnswerAsync(context, method, target) : CheckAsync(context, method, target));

    private Task AnswerAsync(HttpContext context, GrpcRoute method, RequestTarget target) =>
        method.Audit.IsBesideLog ? RecordAndAnswerAsync(context, method, target) : answerGrpc(context, method, target);

    private async Task RecordAndAnswerAsync(HttpContext context, GrpcRoute method, RequestTarget target)
    {
        await target.Served.Gate.Audit.BeginAsync(method);
        await answerGrpc(context, method, target);
    }

    private async Task CheckAsync(HttpContext context, GrpcRoute method, RequestTarget target)
    {
        var began = Stopwatch.GetTimestamp();
        var rule = method.Access;
        var needsLogin = rule.NeedsLoginAt(target.Served, context);
        switch (needsLogin ? await RefusalAsync(context, method, target) : null)
        {
            case AccessRefusedException { IsOfProviderToken: false } refusal when rule.RefusesMessages:
                context.Features.Set(refusal);
                break;
            case { } refusal:
                Refuse(context, refusal, target.Served, Stopwatch.GetElapsedTime(began));
                return;
            case null when !needsLogin:
                // Tells the guard of streams that this call was seen, and has no permissions to lose.
                context.Features.Set(AccessRefusedException.NoUser());
                break;
        }

        Caller.RequestUser.Value = context.Features.Get<Caller>()?.Owner;
        await AnswerAsync(context, method, target);
    }

    private static async ValueTask<GrpcException?> RefusalAsync(HttpContext context, GrpcRoute method, RequestTarget target)
    {
        var rule = method.Access;
        try
        {
            if (rule.Parser is not null && context.Request.Headers.GrpcEncoding == "gzip")
            {
                // A few bytes can unpack to megabytes: only for a caller who is logged in.
                await AdmitAsync(context, method with { Access = AccessRule.AnyUser }, target, Consistency.Local, message: null);
            }

            var message = rule.Parser is null ? null : await PeekAsync(context, rule.Parser, target);
            var level = rule.Level?.Invoke(context, message!) ?? (rule.IsLocal ? Consistency.Local : Consistency.Linearizable);
            await AdmitAsync(context, method, target, level, message);
            return null;
        }
        catch (AccessRefusedException refusal)
        {
            Record(context, target, refusal);
            return refusal;
        }
        catch (ReadUnavailableException e)
        {
            return GrpcException.NoLeader(e.Message);
        }
        catch (Exception cause) when (GrpcErrors.OfExpected(cause) is { } refusal)
        {
            return refusal;
        }
    }

    /// <summary>The service gets the message written anew, so that its parser cannot find something else in it than was checked.</summary>
    private static async ValueTask<IMessage> PeekAsync(HttpContext context, MessageParser parser, RequestTarget target)
    {
        var reader = context.Request.BodyReader;
        var (bytes, end) = await GrpcFrame.ReadAsync(reader, context, target.Served.MaxBodyBytes, target.Served.Uploads);
        var message = parser.ParseFrom(bytes);
        var frame = new ArrayBufferWriter<byte>((int)bytes.Length + GrpcClient.FrameHeaderSize);
        reader.AdvanceTo(end);
        GrpcFrame.Write(frame, message);
        context.Features.Set<IRequestBodyPipeFeature>(new CheckedBody(PipeReader.Create(new ReadOnlySequence<byte>(frame.WrittenMemory))));
        return message;
    }

    private sealed record CheckedBody(PipeReader Reader) : IRequestBodyPipeFeature;
}
