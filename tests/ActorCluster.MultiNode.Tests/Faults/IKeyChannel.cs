using ActorCluster.Core.Histories;
using ActorCluster.Kv.Wire;
using Google.Protobuf;

namespace ActorCluster.MultiNode.Tests.Faults;

/// <summary>The way by which <see cref="RecordedCalls"/> reach a cluster.</summary>
internal interface IKeyChannel
{
    /// <summary>Begins the line of each error.</summary>
    string Name { get; }

    Task<T> WriteAsync<T>(string method, IMessage request, MessageParser<T> parser, CancellationToken cancellation)
        where T : IMessage<T>;

    Task<KeyRead> ReadAsync(ByteString key, ReadLevel level, CancellationToken cancellation);
}

/// <summary>The response to a read, with the headers of its proof if the channel shows them.</summary>
internal sealed record KeyRead(RangeResponse Response, IReadOnlyDictionary<string, string> Proof);
