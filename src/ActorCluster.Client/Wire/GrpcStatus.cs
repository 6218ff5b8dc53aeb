namespace ActorCluster.Client.Wire;

/// <summary>The status codes of gRPC (grpc/grpc, statuscodes.md) that are used here.</summary>
internal enum GrpcStatusCode
{
    Ok = 0,
    Cancelled = 1,
    Unknown = 2,
    InvalidArgument = 3,
    DeadlineExceeded = 4,
    NotFound = 5,
    AlreadyExists = 6,
    PermissionDenied = 7,
    ResourceExhausted = 8,
    FailedPrecondition = 9,
    OutOfRange = 11,
    Unimplemented = 12,
    Internal = 13,
    Unavailable = 14,
    Unauthenticated = 16,
}

/// <summary>A call that ends with a status other than OK.</summary>
internal class GrpcException(GrpcStatusCode code, string message) : Exception(message)
{
    /// <summary>The metadata of a failure that says more than its message.</summary>
    public const string DetailHeader = "actorcluster-detail";

    public const string NoLeaderText = "etcdserver: no leader";
    public const string TimedOutText = "etcdserver: request timed out";
    public const string TooLargeText = "etcdserver: request is too large";
    public const string NoSpaceText = "etcdserver: mvcc: database space exceeded";
    public const string CompactedText = "etcdserver: mvcc: required revision has been compacted";
    public const string SessionExpiredText = "mutex: session is expired";
    public const string NoUserText = "etcdserver: user name is empty";
    public const string WrongPasswordText = "etcdserver: authentication failed, invalid user ID or password";

    /// <summary>The cause: see <see cref="FailureCodes"/>. Set it if the status usually has another.</summary>
    public string ErrorCode { get; init; } = FailureCodes.Of(code);

    /// <summary>The status of the call.</summary>
    public GrpcStatusCode Code { get; } = code;

    /// <summary>What stands behind a message that is a word of etcd's; null for nothing more.</summary>
    public string? Detail { get; init; }

    /// <summary>The text of a <see cref="Values.FailedCondition"/>; null or empty unless a condition is false.</summary>
    public string? Condition { get; init; }

    /// <summary>The status of a response that is not gRPC, as from a proxy; otherwise null.</summary>
    public System.Net.HttpStatusCode? HttpStatus { get; init; }

    public static GrpcException NoLeader(string? detail) =>
        new(GrpcStatusCode.Unavailable, NoLeaderText) { Detail = detail, ErrorCode = ErrorCodes.Unavailable };

    public static GrpcException TimedOut(string detail) =>
        new(GrpcStatusCode.Unavailable, TimedOutText) { Detail = detail, ErrorCode = ErrorCodes.OutcomeUnknown };

    public static GrpcException TooLarge(string detail) =>
        new(GrpcStatusCode.InvalidArgument, TooLargeText) { Detail = detail, ErrorCode = ErrorCodes.TooLarge };
}

/// <summary>The endpoint could not be connected to: nothing was sent.</summary>
internal sealed class UnreachableException(string message) : GrpcException(GrpcStatusCode.Unavailable, message);
