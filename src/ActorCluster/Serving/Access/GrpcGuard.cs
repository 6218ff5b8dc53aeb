using System.Buffers;
using System.Diagnostics;
using System.IO.Pipelines;
using ActorCluster.Auth;
using ActorCluster.Client.Wire;
using ActorCluster.Grpc;
using ActorCluster.Http.Routing;
using ActorCluster.Kv.Wire;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Access;

/// <summary>Holds every gRPC call against the <see cref="AccessTable"/>, before a service sees it.</summary>
internal sealed class GrpcGuard(Replica replica, int maxRequestBytes)
{
    public static bool Guards(HttpRequest request) => GrpcServices.Has(request.Path) || GrpcEndpoint.Takes(request);

    public Task PassAsync(HttpContext context, RequestDelegate next)
    {
        if (LeaderLoss.RefusalOf(replica, context.Request) is { } refusal && Guards(context.Request))
        {
            Refuse(context, refusal, TimeSpan.Zero);
            return Task.CompletedTask;
        }

        return replica.Gate.IsOpenTo(context) || !Guards(context.Request) ? next(context) : CheckAsync(context, next);
    }

    private void Refuse(HttpContext context, GrpcException refusal, TimeSpan after)
    {
        context.Response.ContentType = "application/grpc";
        GrpcEndpoint.Refuse(context, refusal);
        replica.Metrics.Grpc[GrpcErrors.OutcomeOf(refusal.Code)].Record(after);
    }

    private async Task CheckAsync(HttpContext context, RequestDelegate next)
    {
        var began = Stopwatch.GetTimestamp();
        var rule = AccessTable.Of(context.Request.Path.Value ?? "");
        switch (rule.NeedsLogin ? await RefusalAsync(context, rule) : null)
        {
            case AccessRefusedException refusal when rule.RefusesMessages:
                context.Features.Set(refusal);
                break;
            case { } refusal:
                Refuse(context, refusal, Stopwatch.GetElapsedTime(began));
                return;
            case null when !rule.NeedsLogin:
                // Tells the guard of streams that this call was seen, and has no permissions to lose.
                context.Features.Set(AccessRefusedException.NoUser());
                break;
        }

        await next(context);
    }

    private async ValueTask<GrpcException?> RefusalAsync(HttpContext context, AccessRule rule)
    {
        try
        {
            var certificate = context.Features.Get<ITlsConnectionFeature>()?.ClientCertificate;
            if (rule.Parser is not null && context.Request.Headers.GrpcEncoding == "gzip")
            {
                // A few bytes can unpack to megabytes: only for a caller who is logged in.
                await replica.Gate.AdmitAsync(context, certificate, Consistency.Local, _ => default);
            }

            var message = rule.Parser is null ? null : await PeekAsync(context, rule.Parser);
            var level = message switch
            {
                RangeRequest range => AccessRule.LevelOfRead(context, range.Serializable ? Consistency.Local : Consistency.Linearizable),
                TxnRequest txn when KvService.IsSerializable(txn) => AccessRule.LevelOfRead(context, Consistency.Local),
                TxnRequest txn when KvService.IsReadOnly(txn) => AccessRule.LevelOfRead(context, Consistency.Linearizable),
                AlarmRequest { Action: not AlarmRequest.Types.AlarmAction.Get } => Consistency.Linearizable,
                _ => rule.IsLocal ? Consistency.Local : Consistency.Linearizable,
            };
            await replica.Gate.AdmitAsync(context, certificate, level, caller => rule.Check(caller, context, message));
            return null;
        }
        catch (GrpcException refusal)
        {
            return refusal;
        }
        catch (ReadUnavailableException e)
        {
            return new GrpcException(GrpcStatusCode.Unavailable, GrpcException.NoLeaderText) { Detail = e.Message };
        }
        catch (InvalidProtocolBufferException e)
        {
            return new GrpcException(GrpcStatusCode.InvalidArgument, $"the request is not valid protobuf: {e.Message}");
        }
        catch (BadHttpRequestException e) when (e.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            return GrpcFrame.TooLarge(maxRequestBytes);
        }
    }

    /// <summary>The service gets the message written anew, so that its parser cannot find something else in it than was checked.</summary>
    private async ValueTask<IMessage> PeekAsync(HttpContext context, MessageParser parser)
    {
        var reader = context.Request.BodyReader;
        var (bytes, end) = await GrpcFrame.ReadAsync(reader, context, maxRequestBytes, replica.Node.Uploads);
        var message = parser.ParseFrom(bytes);
        var frame = new ArrayBufferWriter<byte>((int)bytes.Length + GrpcClient.FrameHeaderSize);
        reader.AdvanceTo(end);
        GrpcFrame.Write(frame, message);
        context.Features.Set<IRequestBodyPipeFeature>(new CheckedBody(PipeReader.Create(new ReadOnlySequence<byte>(frame.WrittenMemory))));
        return message;
    }

    private sealed record CheckedBody(PipeReader Reader) : IRequestBodyPipeFeature;
}
