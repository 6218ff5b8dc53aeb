using System.Collections.ObjectModel;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Histories;
using ActorCluster.Kv.Wire;
using Google.Protobuf;
using ClientLevel = ActorCluster.Client.ReadLevel;

namespace ActorCluster.MultiNode.Tests.Faults;

/// <summary>
/// The C# client's routing, batching and retries. It calls them as <c>KeysClient</c> does, whose results lack the revisions of reads and
/// the deleted values that the checks need.
/// </summary>
internal sealed class LibraryChannel(ClusterCalls calls) : IKeyChannel
{
    public string Name => "the C# client";

    public Task<T> WriteAsync<T>(string method, IMessage request, MessageParser<T> parser, CancellationToken cancellation)
        where T : IMessage<T> => calls.CallAsync(method, request, parser, Repetition.OnlyIfNotDone, cancellation);

    public async Task<KeyRead> ReadAsync(ByteString key, ReadLevel level, CancellationToken cancellation)
    {
        var asked = level switch
        {
            ReadLevel.Lease => ClientLevel.Lease,
            ReadLevel.Bounded => ClientLevel.Bounded(RecordedCalls.MaxAge),
            ReadLevel.Local => ClientLevel.Local,
            _ => null,
        };
        var request = new RangeRequest { Key = key };
        var response = await calls.CallAsync("/etcdserverpb.KV/Range", request, RangeResponse.Parser, Repetition.Read, cancellation, asked);
        return new(response, ReadOnlyDictionary<string, string>.Empty);
    }
}
