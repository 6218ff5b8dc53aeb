using System.Security.Cryptography;
using System.Text;

namespace ActorCluster.Client.Topics.Streams;

/// <summary>
/// The IDs of the last requests that appended to a stream. They are folded from the events' headers, so the stream's version protects them
/// from races as it protects the state.
/// </summary>
internal sealed class RecentRequests
{
    private const string Header = "actorcluster-request";
    private const int Capacity = 1000;
    private const int HashBytes = 16;

    private readonly Queue<Guid> _hashes = [];

    public static NewEvent Marked(NewEvent first, string requestId)
    {
        var headers = first.Headers?.ToDictionary() ?? [];
        headers[Header] = requestId;
        return first with { Headers = headers };
    }

    public static RecentRequests ReadFrom(BinaryReader reader)
    {
        var requests = new RecentRequests();
        for (var count = reader.ReadInt32(); count > 0; count--)
        {
            requests._hashes.Enqueue(new(reader.ReadBytes(HashBytes)));
        }

        return requests;
    }

    public bool Contains(string requestId) => _hashes.Contains(HashOf(requestId));

    public void Note(Event stored)
    {
        if (stored.Headers.TryGetValue(Header, out var requestId))
        {
            _hashes.Enqueue(HashOf(requestId));
        }

        if (_hashes.Count > Capacity)
        {
            _hashes.Dequeue();
        }
    }

    public void WriteTo(BinaryWriter writer)
    {
        writer.Write(_hashes.Count);
        foreach (var hash in _hashes)
        {
            writer.Write(hash.ToByteArray());
        }
    }

    private static Guid HashOf(string requestId) => new(SHA256.HashData(Encoding.UTF8.GetBytes(requestId)).AsSpan(0, HashBytes));
}
