namespace ActorCluster.Core.Storage;

/// <summary>A query's result that is yet to be read from a snapshot, off the applying thread. Either run it or dispose it.</summary>
internal sealed record DeferredResult : QueryResult, IDisposable
{
    private readonly IStoreSnapshot _rows;
    private readonly Func<IStoreSnapshot, (QueryResult? Result, Rejection? Rejection)> _read;

    /// <param name="store">The store to freeze.</param>
    /// <param name="read">
    /// May use only the snapshot and thread-safe values. If its result is disposable, that result takes over the snapshot.
    /// </param>
    public DeferredResult(IStore store, Func<IStoreSnapshot, (QueryResult? Result, Rejection? Rejection)> read) =>
        (_rows, _read) = (store.Snapshot(), read);

    /// <summary>Whether it reads only a few rows, and so need not queue behind scans.</summary>
    public bool IsBrief { get; init; }

    /// <summary>Runs the answer on this thread if it is deferred.</summary>
    public static (QueryResult? Result, Rejection? Rejection) Resolve((QueryResult? Result, Rejection? Rejection) answer) =>
        answer.Result is DeferredResult deferred ? deferred.Run() : answer;

    public (QueryResult? Result, Rejection? Rejection) Run()
    {
        (QueryResult? Result, Rejection? Rejection) answer = default;
        try
        {
            return answer = _read(_rows);
        }
        finally
        {
            if (answer.Result is not IDisposable)
            {
                Dispose();
            }
        }
    }

    public void Dispose() => _rows.Dispose();
}
