using ActorCluster.Client.Wire;
using ActorCluster.Core.Kv;
using ActorCluster.Http;
using ActorCluster.Machine.Wire;
using ActorCluster.Routing;
using ActorCluster.Telemetry;
using Google.Protobuf;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;
using ErrorCodes = ActorCluster.Client.ErrorCodes;

namespace ActorCluster.Grpc;

/// <summary>
/// The gRPC status of each failure. etcd's clients recognize an error by its whole text (api/v3rpc/rpctypes), so the texts are etcd's,
/// and the explanation goes into the metadata.
/// </summary>
internal static class GrpcErrors
{
    public static GrpcException Of(Failure failure) => failure.Code switch
    {
        Code.Invalid when failure.Message == KvRules.TtlTooLarge =>
            new(GrpcStatusCode.OutOfRange, failure.Message) { ErrorCode = ErrorCodes.Invalid },
        Code.Invalid when failure.Message == Failures.TxnTooLong =>
            new(GrpcStatusCode.InvalidArgument, KvRules.TxnTooLong) { Detail = failure.Message },
        Code.NoSpace =>
            new(GrpcStatusCode.ResourceExhausted, GrpcException.NoSpaceText) { Detail = failure.Message, ErrorCode = ErrorCodes.NoSpace },
        Code.Invalid => new(GrpcStatusCode.InvalidArgument, failure.Message),
        Code.NotFound => new(GrpcStatusCode.NotFound, failure.Message),
        Code.Conflict when failure.IsDeliveryEnded =>
            new(GrpcStatusCode.FailedPrecondition, failure.Message) { ErrorCode = FailureCodes.DeliveryEnded },
        Code.Conflict => new(GrpcStatusCode.FailedPrecondition, failure.Message) { Condition = failure.Condition },
        Code.Compacted => new(GrpcStatusCode.OutOfRange, failure.Message) { ErrorCode = ErrorCodes.Compacted },
        Code.FutureRevision => new(GrpcStatusCode.OutOfRange, failure.Message),
        Code.Unavailable => GrpcException.NoLeader(failure.Message),
        Code.OutcomeUnknown => GrpcException.TimedOut(failure.Message),
        Code.TooLarge => GrpcException.TooLarge(failure.Message),
        Code.TooManyRequests => new(GrpcStatusCode.ResourceExhausted, "etcdserver: too many requests") { Detail = failure.Message },
        Code.AnswerTooLarge => new(GrpcStatusCode.Internal, failure.Message),
        _ => new(GrpcStatusCode.Unknown, failure.Message),
    };

    /// <summary>The status for an exception that a method may throw; null for any other.</summary>
    public static GrpcException? OfExpected(Exception cause) => cause switch
    {
        GrpcException known => known,
        CommandFailedException failed => Of(failed.Failure),
        BadRequestException => new(GrpcStatusCode.InvalidArgument, cause.Message),
        ReadUnavailableException => GrpcException.TimedOut(cause.Message),
        InvalidProtocolBufferException => new(GrpcStatusCode.InvalidArgument, $"the request is not valid protobuf: {cause.Message}"),
        _ => null,
    };

    /// <summary>In the Durable Task protocol a failure keeps its own message, which etcd's clients would not accept.</summary>
    public static GrpcException? OfExpected(Exception cause, GrpcRoute method) => cause switch
    {
        _ when method.Scope != RouteScope.TaskHub => OfExpected(cause),
        CommandFailedException when OfExpected(cause) is { Code: not GrpcStatusCode.Unavailable } refusal =>
            new(refusal.Code, cause.Message) { ErrorCode = refusal.ErrorCode },
        CommandFailedException or ReadUnavailableException => new(GrpcStatusCode.Unavailable, cause.Message),
        GrpcException { ErrorCode: ErrorCodes.TooLarge, Detail: { } limit } =>
            new(GrpcStatusCode.ResourceExhausted, limit) { ErrorCode = ErrorCodes.TooLarge },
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
}
