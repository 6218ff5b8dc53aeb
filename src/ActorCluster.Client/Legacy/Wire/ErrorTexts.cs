using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Keys;

namespace ActorCluster.Client.Legacy.Wire;

/// <summary>Nodes up to release 0.8 send no <see cref="FailureCodes"/>, so only their texts tell some failures apart.</summary>
internal static class ErrorTexts
{
    public static string CodeOf(GrpcStatusCode status, string message) => (status, message) switch
    {
        (_, GrpcException.NoUserText or GrpcException.WrongPasswordText) => ErrorCodes.Unauthenticated,
        (GrpcStatusCode.Unavailable, GrpcException.NoLeaderText or "etcdserver: unhealthy cluster") => ErrorCodes.Unavailable,
        (GrpcStatusCode.Unavailable, GrpcException.TimedOutText) => ErrorCodes.OutcomeUnknown,
        (_, GrpcException.NoSpaceText) => ErrorCodes.NoSpace,
        (_, GrpcException.CompactedText) => ErrorCodes.Compacted,
        (_, "etcdserver: too large lease TTL") => ErrorCodes.Invalid,
        (_, GrpcException.SessionExpiredText) => FailureCodes.LeaseEnded,
        (_, GrpcException.TooLargeText) => ErrorCodes.TooLarge,
        _ => Refine(FailureCodes.Of(status), message),
    };

    /// <summary>The finer code behind one of <see cref="ErrorCodes"/>, or else that code.</summary>
    public static string Refine(string code, string message) => code switch
    {
        ErrorCodes.Invalid when message.EndsWith(Incarnation.Replaced, StringComparison.Ordinal) => FailureCodes.SpaceReplaced,
        ErrorCodes.Conflict when message.StartsWith("the delivery has ended", StringComparison.Ordinal) => FailureCodes.DeliveryEnded,
        _ => code,
    };

    /// <summary>Whether the node is older than one of these fields of a JSON request.</summary>
    public static bool IsUnknownField(ActorClusterException refusal, params string[] fields) => refusal.Code == ErrorCodes.Invalid
        && fields.Any(field => refusal.Message.Contains($"has \"{field}\", which", StringComparison.Ordinal));

    /// <summary>Whether the node is older than a field of commits.proto.</summary>
    public static bool IsUnknownCommitPart(ActorClusterException refusal) =>
        refusal.Code == ErrorCodes.Invalid && refusal.Message.Contains("has a part that is not known", StringComparison.Ordinal);

    /// <summary>In the Durable Task protocol, a full disk and an oversized request have the status of overload.</summary>
    public static bool IsOverload(GrpcException failure) =>
        (failure.Detail + failure.Message).Contains("repeat it later", StringComparison.Ordinal);

    /// <summary>Up to release 0.7, a node asks for the role root for a method that it lacks.</summary>
    public static bool MayLackMethod(CallFailedException failure) =>
        failure is { Code: ErrorCodes.PermissionDenied, GrpcStatus.IsCodeFromText: true }
        && failure.Message.EndsWith("role root", StringComparison.Ordinal);

    /// <summary>Earlier releases report their warnings as errors.</summary>
    public static IEnumerable<string> WarningsIn(MemberStatusResponse status) =>
        status.Errors.Where(error => error != GrpcException.NoLeaderText);
}
