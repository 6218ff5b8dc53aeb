using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>Identifies one run of an application's unit of work.</summary>
/// <param name="Strategy">The execution strategy that runs it; null for none.</param>
/// <param name="Failures">How many earlier runs that strategy has seen fail.</param>
/// <param name="Transaction">The explicit or ambient transaction; null for none.</param>
internal readonly record struct Attempt(ExecutionStrategy? Strategy, int Failures, object? Transaction)
{
    public static Attempt Of(DbContext db)
    {
        var strategy = ExecutionStrategy.Current;
        var transaction = (object?)db.Database.CurrentTransaction ?? System.Transactions.Transaction.Current;
        return new(strategy, strategy is null ? 0 : FailuresOf(strategy).Count, transaction);
    }

    /// <summary>Whether an execution strategy runs the code of an earlier attempt again.</summary>
    public bool Repeats(Attempt earlier) => Strategy == earlier.Strategy && Failures > earlier.Failures;

    /// <summary>EF Core offers this property to derived strategies only.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_ExceptionsEncountered")]
    private static extern List<Exception> FailuresOf(ExecutionStrategy strategy);
}
