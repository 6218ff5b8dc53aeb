using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>Identifies one run of an application's unit of work.</summary>
/// <param name="Strategy">The execution strategy that runs it; null for none.</param>
/// <param name="Retry">The retry that has begun this run; null for the first run.</param>
/// <param name="Transaction">The explicit or ambient transaction; null for none.</param>
internal readonly record struct Attempt(ExecutionStrategy? Strategy, Retry? Retry, object? Transaction)
{
    public static Attempt Of(DbContext db)
    {
        var strategy = ExecutionStrategy.Current;
        var transaction = (object?)db.Database.CurrentTransaction ?? System.Transactions.Transaction.Current;
        return new(strategy, strategy is null ? null : StrategyRetries.Instance.Latest, transaction);
    }

    /// <summary>Whether an execution strategy runs the code of an earlier attempt again.</summary>
    public bool Repeats(Attempt earlier) => Strategy == earlier.Strategy && Retry?.Follows(earlier.Retry) == true;
}
