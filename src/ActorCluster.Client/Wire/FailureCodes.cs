namespace ActorCluster.Client.Wire;

/// <summary>A failed gRPC call names its cause by one of <see cref="ErrorCodes"/>, or by one of these finer codes.</summary>
internal static class FailureCodes
{
    /// <summary>The metadata with the code. An HTTP response has this header only for <see cref="SpaceReplaced"/>.</summary>
    public const string Header = "actorcluster-code";

    /// <summary>The call broke off, and may have taken effect.</summary>
    public const string Interrupted = "interrupted";

    /// <summary>The lease of a call that waited for a lock has ended.</summary>
    public const string LeaseEnded = "lease_ended";

    /// <summary>The call needs an incarnation of its space that no longer exists.</summary>
    public const string SpaceReplaced = "space_replaced";

    /// <summary>The member no longer holds the event that its commit acknowledges.</summary>
    public const string DeliveryEnded = "delivery_ended";

    /// <summary>The usual cause of a status.</summary>
    public static string Of(GrpcStatusCode status) => status switch
    {
        GrpcStatusCode.Unauthenticated => ErrorCodes.Unauthenticated,
        GrpcStatusCode.PermissionDenied => ErrorCodes.PermissionDenied,
        GrpcStatusCode.Unavailable => Interrupted,
        GrpcStatusCode.ResourceExhausted => ErrorCodes.TooManyRequests,
        GrpcStatusCode.InvalidArgument => ErrorCodes.Invalid,
        GrpcStatusCode.NotFound => ErrorCodes.NotFound,
        GrpcStatusCode.FailedPrecondition or GrpcStatusCode.AlreadyExists => ErrorCodes.Conflict,
        GrpcStatusCode.OutOfRange => ErrorCodes.FutureRevision,
        _ => ErrorCodes.Internal,
    };
}
