namespace ActorCluster.Core.Storage;

/// <summary>A query's result that is yet to be read from a frozen view, off the applying thread. Run it or dispose it.</summary>
internal sealed record DeferredResult : QueryResult, IDisposable
{
    private readonly IStoreSnapshot? _rows;
    private readonly Func<(QueryResult? Result, Rejection? Rejection)> _read;

    /// <summary>A brief read that needs no rows.</summary>
    /// <param name="read">May use only frozen and thread-safe values.</param>
    public DeferredResult(Func<QueryResult> read)
    {
        _read = () => (read(), null);
        IsBrief = true;
    }

    /// <param name="store">The store to freeze.</param>
    /// <param name="read">
    /// May use only the snapshot and thread-safe values. If its result is disposable, that result takes over the snapshot.
    /// </param>
    public DeferredResult(IStore store, Func<IStoreSnapshot, (QueryResult? Result, Rejection? Rejection)> read)
    {
        _rows = store.Snapshot();
        _read = () => read(_rows);
    }

    /// <summary>Whether it reads at most one page of rows or events, and so need not queue behind scans.</summary>
    public bool IsBrief { get; init; }

    /// <summary>Runs the answer on this thread if it is deferred.</summary>
    public static (QueryResult? Result, Rejection? Rejection) Resolve((QueryResult? Result, Rejection? Rejection) answer) =>
        answer.Result is DeferredResult deferred ? deferred.Run() : answer;

    public (QueryResult? Result, Rejection? Rejection) Run()
    {
        (QueryResult? Result, Rejection? Rejection) answer = default;
        try
        {
            return answer = _read();
        }
        finally
        {
            if (answer.Result is not IDisposable)
            {
                Dispose();
            }
        }
    }

    public void Dispose() => _rows?.Dispose();
}
