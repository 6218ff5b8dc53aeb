using ActorCluster.Client;
using ActorCluster.Client.Hosting;
using ActorCluster.Client.Wire;
using DurableTask.Core.Exceptions;
using Grpc.Core;

namespace ActorCluster.Workflows.Failures;

/// <summary>Reads the exceptions of the SDK's client. A status of another gRPC service lacks our code, and so is left alone.</summary>
internal sealed class ClientFailures : IForeignFailures
{
    /// <summary>The SDK drops the status of a refused rewind or purge. Its other calls keep that as the inner exception.</summary>
    public static async Task KeepConflictAsync(Task call)
    {
        try
        {
            await call.ConfigureAwait(false);
        }
        catch (InvalidOperationException refusal) when (refusal is { InnerException: null } and not ObjectDisposedException)
        {
            Metadata trailers = [new(FailureCodes.Header, ErrorCodes.Conflict)];
            var status = new RpcException(new Status(StatusCode.FailedPrecondition, refusal.Message), trailers);
            throw new InvalidOperationException(refusal.Message, status);
        }
    }

    public string? CodeOf(Exception failure) => failure switch
    {
        OrchestrationAlreadyExistsException => ErrorCodes.Conflict,
        RpcException { Status.DebugException: ActorClusterException cause } => cause.Code,
        RpcException status => status.Trailers.GetValue(FailureCodes.Header),
        ArgumentException or InvalidOperationException when failure.InnerException is RpcException status => CodeOf(status),
        _ => null,
    };
}
