using System.Net;
using System.Text.Json;

namespace ActorCluster.Client.Wire;

/// <summary>One call to one endpoint has failed.</summary>
/// <param name="code">One of <see cref="ErrorCodes"/>, or a later one of the node's.</param>
/// <param name="message">The node's reason, or what happened to the connection.</param>
internal sealed class CallFailedException(string code, string message) : Exception(message)
{
    /// <summary>One of <see cref="ErrorCodes"/>, or a later one of the node's.</summary>
    public string Code => code;

    /// <summary>Whether the same call can succeed later, or at another endpoint.</summary>
    public bool IsWorthRepeating { get; init; }

    /// <summary>Whether a write may have been done, or may still be.</summary>
    public bool MayBeDone { get; init; }

    /// <summary>Whether there was no connection, so that the next endpoint is to be asked at once.</summary>
    public bool IsUnreachable { get; init; }

    /// <summary>Whether the time that the user allows for an answer has passed.</summary>
    public bool IsTimedOut { get; init; }

    /// <summary>Whether the endpoint itself has answered with this failure.</summary>
    public bool IsResponse { get; init; }

    /// <summary>Whether the response is a bare status, as a proxy sends it.</summary>
    public bool IsBare { get; private init; }

    /// <summary>Whether the call needs an incarnation of its space that no longer exists.</summary>
    public bool IsSpaceReplaced { get; private init; }

    /// <inheritdoc cref="FailureCodes.DeliveryEnded"/>
    public bool IsDeliveryEnded { get; private init; }

    /// <summary>The status with which a gRPC call has failed, if it has one.</summary>
    public GrpcException? GrpcStatus { get; private set; }

    /// <summary>There was no connection.</summary>
    public static CallFailedException Unreachable(string message) =>
        new(ErrorCodes.Unavailable, message) { IsWorthRepeating = true, IsUnreachable = true };

    /// <summary>The connection was lost before the answer had arrived.</summary>
    public static CallFailedException Lost(string message) =>
        new(ErrorCodes.Unavailable, message) { IsWorthRepeating = true, MayBeDone = true };

    /// <summary>The node has refused or failed to do it.</summary>
    public static CallFailedException Of(string code, string message, bool isBare = false) => new(code, message)
    {
        IsBare = isBare,
        IsResponse = true,
        IsWorthRepeating = code is ErrorCodes.Unavailable or ErrorCodes.TooManyRequests or ErrorCodes.OutcomeUnknown,
        MayBeDone = code is ErrorCodes.OutcomeUnknown or ErrorCodes.Internal,
    };

    /// <summary>A gRPC call has failed. etcd's words for an error are fewer than its reasons: those are in the detail.</summary>
    public static CallFailedException Of(GrpcException failure)
    {
        var translated = Translate(failure);
        translated.GrpcStatus = failure;
        return translated;
    }

    private static CallFailedException Translate(GrpcException failure) => failure switch
    {
        UnreachableException => Unreachable(failure.Message),
        { HttpStatus: { } status } when !IsOfProxy(status) && BareCodeOf(status) is not ErrorCodes.Internal and var code =>
            Of(code, failure.Message, isBare: true),
        { Code: GrpcStatusCode.Unimplemented } or { HttpStatus: HttpStatusCode.NotFound } =>
            new(ErrorCodes.Internal, ReasonOf(failure)) { IsResponse = true },
        { Code: GrpcStatusCode.DeadlineExceeded } =>
            new(ErrorCodes.Unavailable, ReasonOf(failure)) { IsWorthRepeating = true, MayBeDone = true, IsTimedOut = true },
        _ => OfFailureCode(failure.ErrorCode, ReasonOf(failure)),
    };

    private static CallFailedException OfFailureCode(string code, string reason) => code switch
    {
        FailureCodes.Interrupted => Lost(reason),
        FailureCodes.LeaseEnded => Of(ErrorCodes.NotFound, "the lease has ended while waiting for the lock"),
        FailureCodes.SpaceReplaced => new(ErrorCodes.Invalid, reason) { IsResponse = true, IsSpaceReplaced = true },
        FailureCodes.DeliveryEnded => new(ErrorCodes.Conflict, reason) { IsResponse = true, IsDeliveryEnded = true },
        _ => Of(code, reason),
    };

    /// <summary>An HTTP request was answered with a failure.</summary>
    /// <param name="endpoint">Where.</param>
    /// <param name="status">The answer's status.</param>
    /// <param name="body">Its body: {"error", "code"} where a node has written it.</param>
    /// <param name="finerCode">Its <see cref="FailureCodes.Header"/>, if it has one.</param>
    public static CallFailedException Of(string endpoint, HttpStatusCode status, ReadOnlySpan<byte> body, string? finerCode = null)
    {
        try
        {
            var json = JsonElement.Parse(body);
            var reason = json.GetProperty("error").GetString() ?? "";
            return OfFailureCode(finerCode ?? json.GetProperty("code").GetString()!, reason);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            var code = BareCodeOf(status);
            return IsOfProxy(status)
                ? Lost($"{endpoint} answered HTTP {(int)status}, as a proxy does that cannot reach its node")
                : Of(code, $"{endpoint} answered HTTP {(int)status} without a reason; is it a client address of a node?", isBare: true);
        }
    }

    /// <summary>Whether a proxy gives this status when the node behind it fails. The request may have reached that node.</summary>
    public static bool IsOfProxy(HttpStatusCode status) =>
        status is HttpStatusCode.BadGateway or HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout;

    /// <summary>A proxy refuses with these statuses before it passes the request on.</summary>
    private static string BareCodeOf(HttpStatusCode status) => status switch
    {
        HttpStatusCode.BadRequest => ErrorCodes.Invalid,
        HttpStatusCode.Unauthorized => ErrorCodes.Unauthenticated,
        HttpStatusCode.Forbidden => ErrorCodes.PermissionDenied,
        HttpStatusCode.RequestEntityTooLarge => ErrorCodes.TooLarge,
        HttpStatusCode.TooManyRequests => ErrorCodes.TooManyRequests,
        _ => ErrorCodes.Internal,
    };

    private static string ReasonOf(GrpcException failure) => failure.Detail is { Length: > 0 } detail ? detail : failure.Message;
}
