using ActorCluster.Client.Wire;

namespace ActorCluster.Access;

/// <summary>A caller is unknown or lacks a permission. Code and message are etcd's; the detail says what to do.</summary>
internal sealed class AccessRefusedException : GrpcException
{
    private AccessRefusedException(GrpcStatusCode code, string message, string detail)
        : base(code, message) => Detail = detail;

    /// <summary>The detail, for protocols other than gRPC.</summary>
    public string Reason => Detail!;

    /// <summary>Such a refusal ends a whole stream, because its client needs a new one for a new token.</summary>
    public bool IsOfProviderToken { get; private init; }

    public static AccessRefusedException NoUser() =>
        OfLogin(NoUserText, "authentication is on: give a user and a password, a token or a client certificate");

    public static AccessRefusedException WrongPassword() =>
        OfLogin(WrongPasswordText, "the user or the password is wrong");

    public static AccessRefusedException InvalidToken() =>
        new(GrpcStatusCode.Unauthenticated, "etcdserver: invalid auth token", "the token is invalid or has expired: log in again");

    public static AccessRefusedException InvalidProviderToken(string reason) =>
        new(GrpcStatusCode.Unauthenticated, "etcdserver: invalid auth token", $"the access token {reason}") { IsOfProviderToken = true };

    public static AccessRefusedException Denied(string reason) =>
        new(GrpcStatusCode.PermissionDenied, "etcdserver: permission denied", $"permission denied: {reason}");

    /// <summary>The thing is missing whose permission would decide.</summary>
    public static AccessRefusedException NotFound(string reason) => new(GrpcStatusCode.NotFound, reason, reason);

    /// <summary>etcd calls missing or wrong credentials an invalid argument.</summary>
    private static AccessRefusedException OfLogin(string message, string detail) =>
        new(GrpcStatusCode.InvalidArgument, message, detail) { ErrorCode = Client.ErrorCodes.Unauthenticated };
}
