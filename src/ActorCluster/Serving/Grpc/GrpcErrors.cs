using ActorCluster.Client.Wire;
using ActorCluster.Core.Kv;
using ActorCluster.Http;
using ActorCluster.Machine.Wire;
using ActorCluster.Routing;
using ActorCluster.Telemetry;
using Google.Protobuf;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Grpc;

/// <summary>
/// The gRPC status of each failure. etcd's clients recognize an error by its whole text (api/v3rpc/rpctypes), so the texts are etcd's,
/// and the explanation goes into the metadata.
/// </summary>
internal static class GrpcErrors
{
    public static GrpcException Of(Failure failure) => failure.Code switch
    {
        Code.Invalid when failure.Message == KvRules.TtlTooLarge => new(GrpcStatusCode.OutOfRange, failure.Message),
        Code.Invalid when failure.Message == Failures.TxnTooLong =>
            new(GrpcStatusCode.InvalidArgument, KvRules.TxnTooLong) { Detail = failure.Message },
        Code.NoSpace => new(GrpcStatusCode.ResourceExhausted, GrpcException.NoSpaceText) { Detail = failure.Message },
        Code.Invalid => new(GrpcStatusCode.InvalidArgument, failure.Message),
        Code.NotFound => new(GrpcStatusCode.NotFound, failure.Message),
        Code.Conflict => new(GrpcStatusCode.FailedPrecondition, failure.Message),
        Code.Compacted or Code.FutureRevision => new(GrpcStatusCode.OutOfRange, failure.Message),
        Code.Unavailable => new(GrpcStatusCode.Unavailable, GrpcException.NoLeaderText) { Detail = failure.Message },
        Code.OutcomeUnknown => TimedOut(failure.Message),
        Code.TooLarge => new(GrpcStatusCode.InvalidArgument, GrpcException.TooLargeText) { Detail = failure.Message },
        Code.TooManyRequests => new(GrpcStatusCode.ResourceExhausted, "etcdserver: too many requests") { Detail = failure.Message },
        Code.AnswerTooLarge => new(GrpcStatusCode.Internal, failure.Message),
        _ => new(GrpcStatusCode.Unknown, failure.Message),
    };

    /// <summary>The status for an exception that a method may throw; null for any other.</summary>
    public static GrpcException? OfExpected(Exception cause) => cause switch
    {
        GrpcException known => known,
        CommandFailedException failed => Of(new Failure { Code = failed.Code, Message = failed.Message }),
        BadRequestException => new(GrpcStatusCode.InvalidArgument, cause.Message),
        ReadUnavailableException => TimedOut(cause.Message),
        InvalidProtocolBufferException => new(GrpcStatusCode.InvalidArgument, $"the request is not valid protobuf: {cause.Message}"),
        _ => null,
    };

    /// <summary>In the Durable Task protocol a failure keeps its own message, which etcd's clients would not accept.</summary>
    public static GrpcException? OfExpected(Exception cause, GrpcRoute method) => cause switch
    {
        _ when method.Scope != RouteScope.TaskHub => OfExpected(cause),
        CommandFailedException or ReadUnavailableException => new(OfExpected(cause)!.Code, cause.Message),
        GrpcException { Message: GrpcException.TooLargeText, Detail: { } limit } => new(GrpcStatusCode.ResourceExhausted, limit),
        _ => OfExpected(cause),
    };

    /// <summary>How metrics and traces count a call.</summary>
    public static RequestOutcome OutcomeOf(GrpcStatusCode code) => code switch
    {
        GrpcStatusCode.Ok => RequestOutcome.Ok,
        GrpcStatusCode.Unavailable or GrpcStatusCode.ResourceExhausted or GrpcStatusCode.DeadlineExceeded
            or GrpcStatusCode.Internal or GrpcStatusCode.Unknown => RequestOutcome.Failed,
        GrpcStatusCode.Cancelled => RequestOutcome.Canceled,
        _ => RequestOutcome.Refused,
    };

    private static GrpcException TimedOut(string detail) =>
        new(GrpcStatusCode.Unavailable, GrpcException.TimedOutText) { Detail = detail };
}
