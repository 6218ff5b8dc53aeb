namespace ActorCluster.Benchmarks.ReadModels;

/// <summary>An event of an account.</summary>
public sealed record Deposit(string Account, long Amount, string Note);

/// <summary>Keeps a row for each account: the count and the sum of its deposits, and its last note.</summary>
internal interface IProjectionSystem : IAsyncDisposable
{
    Task AppendAsync(IEnumerable<Deposit> deposits);

    Task PauseAsync();

    Task ResumeAsync();

    /// <summary>Completes once the rebuilt rows answer queries.</summary>
    Task RebuildAsync();

    /// <summary>The count in the row of an account.</summary>
    Task<long> CountAsync(string account);

    /// <summary>The sum of all rows.</summary>
    Task<long> TotalAsync();
}
