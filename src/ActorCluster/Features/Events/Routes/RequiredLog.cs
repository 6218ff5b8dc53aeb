using System.Globalization;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Grpc;

namespace ActorCluster.Events.Routes;

/// <summary>
/// Refuses a write that was decided on streams of another log. After a restore, a stream can have the expected version with other events.
/// </summary>
internal static class RequiredLog
{
    /// <summary>The log in which a commit confirms a state that its client has not read; 0 until the node knows its ID.</summary>
    public static ulong OfCachedStates(UnaryCall call) => call.Target.Served.View.ClusterId;

    /// <exception cref="GrpcException">The call names another log, or this node does not know its own yet.</exception>
    public static void Check(UnaryCall call)
    {
        string? header = call.Headers[FollowedCluster.Header];
        if (header is null)
        {
            return;
        }

        if (!ulong.TryParse(header, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var required))
        {
            throw new GrpcException(GrpcStatusCode.InvalidArgument, $"the metadata {FollowedCluster.Header} must be a hexadecimal number");
        }

        var own = call.Target.Served.View.ClusterId;
        if (own == 0)
        {
            throw GrpcErrors.Of(Failures.Unready().Failure);
        }

        if (own != required)
        {
            throw new GrpcException(GrpcStatusCode.InvalidArgument, $"the space {Incarnation.Replaced}")
            {
                ErrorCode = FailureCodes.SpaceReplaced,
            };
        }
    }
}
