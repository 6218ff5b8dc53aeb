using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Workers;
using Google.Protobuf;
using Grpc.Core;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>Sends a response together with the turns that have run early after it, which the Durable Task protocol cannot.</summary>
internal static class EarlyResults
{
    public const int MaxResponseBytes = 64 << 10;

    private static readonly Method<Completions, CompletionStatuses> CompleteWork = new(
        MethodType.Unary,
        WorkerProtocol.Service,
        WorkerProtocol.CompleteWork,
        Marshallers.Create(request => request.ToByteArray(), bytes => Completions.Parser.ParseFrom(bytes)),
        Marshallers.Create(statuses => statuses.ToByteArray(), bytes => CompletionStatuses.Parser.ParseFrom(bytes)));

    /// <summary>Returns false if the result must be sent alone. Sending it twice is safe.</summary>
    /// <exception cref="RpcException">The result was refused, or no node is available.</exception>
    public static async Task<bool> TrySendAsync(CallInvoker invoker, EarlyTurns turns, P.ActivityResponse result, CallOptions options)
    {
        if (!IsSmall(result) || await turns.RunAfterAsync(result).ConfigureAwait(false) is not { } early)
        {
            return false;
        }

        var completion = new Completion { Activity = result.ToByteString(), EarlyBasis = early.Basis, EarlyUnixMs = early.UnixMs };
        return await TrySendAsync(invoker, turns, completion, early.Responses, options).ConfigureAwait(false);
    }

    /// <summary>Adds the responses to a completion. Returns false if the item's own response must be sent alone.</summary>
    /// <inheritdoc cref="TrySendAsync(CallInvoker, EarlyTurns, P.ActivityResponse, CallOptions)" path="/exception"/>
    public static async Task<bool> TrySendAsync(
        CallInvoker invoker, EarlyTurns turns, Completion completion, TurnResponses responses, CallOptions options)
    {
        if (!IsSmall(responses.Turn))
        {
            return false;
        }

        completion.Turn = responses.Turn.ToByteString();
        completion.TurnAfterCommit = responses.Following is { } next && IsSmall(next) ? next.ToByteString() : ByteString.Empty;
        CompletionStatus status;
        try
        {
            using var call = invoker.AsyncUnaryCall(CompleteWork, host: null, options, new Completions { Items = { completion } });
            status = (await call.ResponseAsync.ConfigureAwait(false)).Items[0];
        }
        catch (RpcException refusal) when (refusal.StatusCode is not (StatusCode.Unavailable or StatusCode.Cancelled))
        {
            // A proxy may not pass the method on.
            turns.AreRefused |= refusal.StatusCode is StatusCode.Unimplemented or StatusCode.PermissionDenied;
            return false;
        }

        if ((StatusCode)status.Code is StatusCode.NotFound or StatusCode.ResourceExhausted)
        {
            throw new RpcException(new Status((StatusCode)status.Code, status.Message));
        }

        // Any other failure may be this node's or the early turn's. The result alone can move on to another node.
        return (StatusCode)status.Code == StatusCode.OK;
    }

    public static bool IsSmall(IMessage response) => response.CalculateSize() <= MaxResponseBytes;
}
