using System.Buffers;
using System.Diagnostics;
using System.IO.Pipelines;
using ActorCluster.Auth;
using ActorCluster.Client.Wire;
using ActorCluster.Grpc;
using ActorCluster.Http.Routing;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Access;

/// <summary>Checks every gRPC call against its method's <see cref="AccessRule"/>, before <paramref name="next"/> sees it.</summary>
internal sealed class GrpcGuard(Func<HttpContext, GrpcRoute, RequestTarget, Task> next)
{
    public Task PassAsync(HttpContext context, GrpcRoute method, RequestTarget target)
    {
        if (LeaderLoss.RefusalOf(target.Replica, context.Request) is { } refusal)
        {
            Refuse(context, refusal, target.Replica, TimeSpan.Zero);
            return Task.CompletedTask;
        }

        return target.Replica.Gate.IsOpenTo(context) ? next(context, method, target) : CheckAsync(context, method, target);
    }

    private static void Refuse(HttpContext context, GrpcException refusal, Replica replica, TimeSpan after)
    {
        GrpcEndpoint.Refuse(context, refusal);
        replica.Metrics.Grpc[GrpcErrors.OutcomeOf(refusal.Code)].Record(after);
    }

    private async Task CheckAsync(HttpContext context, GrpcRoute method, RequestTarget target)
    {
        var began = Stopwatch.GetTimestamp();
        var rule = method.Access;
        var needsLogin = rule.NeedsLoginAt(target.Replica);
        switch (needsLogin ? await RefusalAsync(context, rule, target) : null)
        {
            case AccessRefusedException refusal when rule.RefusesMessages:
                context.Features.Set(refusal);
                break;
            case { } refusal:
                Refuse(context, refusal, target.Replica, Stopwatch.GetElapsedTime(began));
                return;
            case null when !needsLogin:
                // Tells the guard of streams that this call was seen, and has no permissions to lose.
                context.Features.Set(AccessRefusedException.NoUser());
                break;
        }

        await next(context, method, target);
    }

    private static async ValueTask<GrpcException?> RefusalAsync(HttpContext context, AccessRule rule, RequestTarget target)
    {
        try
        {
            var certificate = target.CertificateOf(context);
            if (rule.Parser is not null && context.Request.Headers.GrpcEncoding == "gzip")
            {
                // A few bytes can unpack to megabytes: only for a caller who is logged in.
                await target.Replica.Gate.AdmitAsync(context, certificate, Consistency.Local, _ => default);
            }

            var message = rule.Parser is null ? null : await PeekAsync(context, rule.Parser, target);
            var level = rule.Level?.Invoke(context, message!) ?? (rule.IsLocal ? Consistency.Local : Consistency.Linearizable);
            await target.Replica.Gate.AdmitAsync(context, certificate, level, caller => rule.Check(caller, context, message));
            return null;
        }
        catch (ReadUnavailableException e)
        {
            return new GrpcException(GrpcStatusCode.Unavailable, GrpcException.NoLeaderText) { Detail = e.Message };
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
        var (bytes, end) = await GrpcFrame.ReadAsync(reader, context, target.Served.MaxBodyBytes, target.Replica.Node.Uploads);
        var message = parser.ParseFrom(bytes);
        var frame = new ArrayBufferWriter<byte>((int)bytes.Length + GrpcClient.FrameHeaderSize);
        reader.AdvanceTo(end);
        GrpcFrame.Write(frame, message);
        context.Features.Set<IRequestBodyPipeFeature>(new CheckedBody(PipeReader.Create(new ReadOnlySequence<byte>(frame.WrittenMemory))));
        return message;
    }

    private sealed record CheckedBody(PipeReader Reader) : IRequestBodyPipeFeature;
}
