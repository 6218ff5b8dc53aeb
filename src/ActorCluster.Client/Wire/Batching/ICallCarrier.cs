namespace ActorCluster.Client.Wire.Batching;

/// <summary>Delivers small calls to a node without an HTTP request for each.</summary>
internal interface ICallCarrier
{
    /// <returns>Null if nothing was done, and the call must be sent as a request of its own.</returns>
    /// <exception cref="CallFailedException">The response is lost or late.</exception>
    Task<CallResponse?> SendAsync(CallRequest request, Patience patience, CancellationToken cancellation);
}
