using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;

namespace ActorCluster.Client.Aggregates;

/// <summary>
/// The IDs of the last requests that appended to a stream. They are folded from the events' headers, so the stream's version protects them
/// from races as it protects the state. Immutable.
/// </summary>
internal sealed class RecentRequests
{
    private const string Header = "actorcluster-request";
    private const int Capacity = 1000;
    private const int HashBytes = 16;
    private const int BytesPerRequest = 48;

    private readonly ImmutableQueue<Guid> _hashes;
    private readonly int _count;

    private RecentRequests(ImmutableQueue<Guid> hashes, int count)
    {
        _hashes = hashes;
        _count = count;
    }

    public static RecentRequests None { get; } = new([], count: 0);

    /// <summary>An estimate of the memory that it holds.</summary>
    public long Bytes => _count * BytesPerRequest;

    /// <summary>Leaves a decision's events with its own request ID only. One in copied headers would drop a later command.</summary>
    public static void Mark(NewEvent[] decided, string? requestId)
    {
        for (var index = 0; index < decided.Length; index++)
        {
            if (decided[index].Headers is { } copied && copied.ContainsKey(Header))
            {
                decided[index] = decided[index] with { Headers = copied.Where(each => each.Key != Header).ToDictionary() };
            }
        }

        if (requestId is not null)
        {
            var headers = decided[0].Headers?.ToDictionary() ?? [];
            headers[Header] = requestId;
            decided[0] = decided[0] with { Headers = headers };
        }
    }

    public static RecentRequests ReadFrom(BinaryReader reader)
    {
        var requests = None;
        for (var count = reader.ReadInt32(); count > 0; count--)
        {
            requests = requests.With(new(reader.ReadBytes(HashBytes)));
        }

        return requests;
    }

    public bool Contains(string requestId) => _hashes.Contains(HashOf(requestId));

    public RecentRequests After(Event stored) => stored.Headers.TryGetValue(Header, out var requestId) ? With(HashOf(requestId)) : this;

    public void WriteTo(BinaryWriter writer)
    {
        writer.Write(_count);
        foreach (var hash in _hashes)
        {
            writer.Write(hash.ToByteArray());
        }
    }

    private static Guid HashOf(string requestId) => new(SHA256.HashData(Encoding.UTF8.GetBytes(requestId)).AsSpan(0, HashBytes));

    private RecentRequests With(Guid hash) =>
        _count < Capacity ? new(_hashes.Enqueue(hash), _count + 1) : new(_hashes.Dequeue().Enqueue(hash), _count);
}
