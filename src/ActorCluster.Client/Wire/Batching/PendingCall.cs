using Google.Protobuf;

namespace ActorCluster.Client.Wire.Batching;

/// <summary>A call of an <see cref="ICallCarrier"/> that waits for its response. Its result is null if nothing was done.</summary>
internal sealed class PendingCall : TaskCompletionSource<CallResponse?>, IThreadPoolWorkItem
{
    private List<ByteString>? _pieces;
    private CallResponse? _response;
    private int _ends;

    /// <summary>Whether the node may have received the call.</summary>
    public bool IsSent { get; set; }

    public bool HasResponseBegun => _pieces is not null;

    public void Receive(CallResponse response)
    {
        if (response.Kind == ResponseKind.Piece)
        {
            _pieces ??= [];
            _pieces.Add(response.Body);
        }
        else
        {
            End(response);
        }
    }

    /// <summary>
    /// Only the first end counts. The caller resumes from the pool's shared queue, so callers that are answered together all run before
    /// the next write.
    /// </summary>
    public void End(CallResponse? response)
    {
        if (Interlocked.Increment(ref _ends) == 1)
        {
            _response = response;
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    /// <summary>Completes a response with the pieces that have come before it.</summary>
    public CallResponse Join(CallResponse response)
    {
        if (_pieces is null)
        {
            return response;
        }

        _pieces.Add(response.Body);
        var body = GC.AllocateUninitializedArray<byte>(_pieces.Sum(piece => piece.Length));
        var length = 0;
        foreach (var piece in _pieces)
        {
            piece.CopyTo(body, length);
            length += piece.Length;
        }

        _pieces.Clear();
        response.Body = UnsafeByteOperations.UnsafeWrap(body);
        return response;
    }

    void IThreadPoolWorkItem.Execute() => SetResult(_response);
}
