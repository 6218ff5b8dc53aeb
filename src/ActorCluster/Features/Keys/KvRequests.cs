using ActorCluster.Core.Kv;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine.Wire;

namespace ActorCluster.Kv;

/// <summary>
/// What the edge refuses before anything is replicated, with etcd's own texts, by which its clients know the error. Null: nothing is
/// wrong with the form.
/// </summary>
internal static class KvRequests
{
    /// <summary>The etcd release whose behaviour clients may expect.</summary>
    internal const string EtcdVersion = "3.6.0";

    /// <summary>Checks the wire bytes of a PutRequest without taking them apart.</summary>
    public static Failure? ValidatePut(ReadOnlyMemory<byte> putRequest)
    {
        try
        {
            return Check(KvTranslation.DecodePut(putRequest));
        }
        catch (FormatException cause)
        {
            return Failures.Invalid($"etcdserver: malformed request: {cause.Message}").Failure;
        }
    }

    public static Failure? Validate(DeleteRangeRequest request) => Check(KvTranslation.ToCore(request));

    internal static Failure? Validate(TxnRequest request, int maxOperations)
    {
        try
        {
            return Check(KvTranslation.ToCore(request) with { MaxOperations = maxOperations });
        }
        catch (FormatException)
        {
            // What etcd says of an operation of no kind.
            return Failures.Invalid("etcdserver: key not found").Failure;
        }
    }

    internal static Failure? Check(KvOperation operation) => KvRules.Check(operation) is { } rejection ? Failures.Of(rejection) : null;
}
