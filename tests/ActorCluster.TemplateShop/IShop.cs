namespace ActorCluster.TemplateShop;

/// <summary>An application that stores an order, pays it in a durable workflow, and keeps it as a row.</summary>
internal interface IShop : IAsyncDisposable
{
    CommitNotices Commits { get; }

    Bank Bank { get; }

    /// <summary>Returns when the order is on disk.</summary>
    Task PlaceAsync(string id, OrderPlaced placed);

    /// <summary>Queries the table for a range of IDs, in the way of a caller who wants to see earlier writes.</summary>
    Task<long> CountPaidAsync(string firstId, string lastId);

    /// <summary>All rows, each with the number of its stream's events.</summary>
    Task<List<(Order Order, long Version)>> ReadAllAsync();
}

/// <summary>Tells when the table's database has committed, so that a caller's latency includes no polling interval.</summary>
internal sealed class CommitNotices
{
    private TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task Next => Volatile.Read(ref _next).Task;

    public void Raise() => Interlocked.Exchange(ref _next, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
}
