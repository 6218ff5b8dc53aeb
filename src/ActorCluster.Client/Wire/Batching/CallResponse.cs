namespace ActorCluster.Client.Wire.Batching;

internal sealed partial class CallResponse
{
    /// <summary>Null unless the call was a gRPC call.</summary>
    public GrpcStatusCode? GrpcStatus => int.TryParse(Header("grpc-status"), out var code) ? (GrpcStatusCode)code : null;

    public bool IsSuccess => HttpStatus is >= 200 and < 300 && GrpcStatus is null or GrpcStatusCode.Ok;

    public bool IsUnauthenticated => HttpStatus == 401 || GrpcStatus == GrpcStatusCode.Unauthenticated;

    public bool IsUnavailable => HttpStatus is 503 or 504 || GrpcStatus == GrpcStatusCode.Unavailable;

    /// <summary>The value of a header or trailer; null if there is none.</summary>
    public string? Header(string name)
    {
        for (var i = 0; i + 1 < Headers.Count; i += 2)
        {
            if (name.Equals(Headers[i], StringComparison.OrdinalIgnoreCase))
            {
                return Headers[i + 1];
            }
        }

        return null;
    }

    public Dictionary<string, string> HeadersByName()
    {
        Dictionary<string, string> byName = [];
        for (var i = 0; i + 1 < Headers.Count; i += 2)
        {
            byName.TryAdd(Headers[i], Headers[i + 1]);
        }

        return byName;
    }
}
