using ActorCluster.Core.Kv;
using ActorCluster.Grpc;
using ActorCluster.Grpc.Wire;
using ActorCluster.Kv;
using static ActorCluster.Grpc.Wire.WatchCreateRequest.Types;

namespace ActorCluster.Keys.Protocol;

/// <summary>One watch of an etcd client, and the form in which it wants its events.</summary>
internal sealed class ClientWatch : KeyWatch
{
    private readonly Revision _compacted;

    /// <param name="id">Its ID within its stream.</param>
    /// <param name="request">What the client asks for.</param>
    /// <param name="view">The store when the watch is created.</param>
    /// <param name="wake">Tells its stream to read it.</param>
    public ClientWatch(long id, WatchCreateRequest request, ChangeView view, Action<KeyWatch> wake)
        : base(KeysOf(request), request.StartRevision == 0 ? view.Revision.Next : new Revision(request.StartRevision), wake)
    {
        (Id, Request, _compacted) = (id, request, view.Compacted);
        PreviousAfter = request.PrevKv ? view.Compacted : null;
        Told = Next.Value - 1;
        (SkipsPuts, SkipsDeletions) = (request.Filters.Contains(FilterType.Noput), request.Filters.Contains(FilterType.Nodelete));
    }

    public long Id { get; }

    public WatchCreateRequest Request { get; }

    /// <summary>Whether it got events since progress was last due.</summary>
    public bool HadEvents { get; set; }

    /// <summary>The revision after which its client would go on at another node.</summary>
    public long Told { get; set; }

    /// <summary>An empty key stands for the smallest one.</summary>
    public static KeyRange KeysOf(WatchCreateRequest request) =>
        new(request.Key.IsEmpty ? new byte[1] : request.Key.Memory, request.RangeEnd.Memory);

    /// <summary>Whether the same changes give both watches the same events.</summary>
    public bool HasFormOf(ClientWatch other) =>
        (Request.PrevKv, Request.Fragment, _compacted) == (other.Request.PrevKv, other.Request.Fragment, other._compacted);

    /// <summary>One encoded response without header and ID; if the client takes fragments, as many as keep each below a size.</summary>
    public IEnumerable<List<ReadOnlyMemory<byte>>> Encode(IEnumerable<KeyChange> changes, int maxFragmentBytes)
    {
        var (response, bytes) = (new WatchResponse(), 0L);
        foreach (var next in changes.Select(ToWire))
        {
            var size = Request.Fragment ? next.CalculateSize() : 0;
            if (bytes > 0 && bytes + size > maxFragmentBytes)
            {
                response.Fragment = true;
                yield return MessagePieces.Of(response);
                (response, bytes) = (new WatchResponse(), 0);
            }

            response.Events.Add(next);
            bytes += size;
        }

        yield return MessagePieces.Of(response);
    }

    /// <summary>The pieces of one response, each made when it is asked for.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> EncodeLazily(IEnumerable<KeyChange> changes) =>
        changes.SelectMany(change => MessagePieces.Of(new WatchResponse { Events = { ToWire(change) } }));

    private WatchEvent ToWire(KeyChange change) => new()
    {
        Type = change.IsDeletion ? WatchEvent.Types.EventType.Delete : WatchEvent.Types.EventType.Put,
        Kv = KvTranslation.ToWire(change.Current),
        PrevKv = Request.PrevKv && change.Revision > _compacted && change.Previous is { } previous ? KvTranslation.ToWire(previous) : null,
    };
}
