using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>
/// Runs an application's code in a transaction, once. It suspends the context's own execution strategy, which would refuse the transaction
/// or repeat the code on entities that the failed attempt has changed. The caller retries with a new context instead.
/// </summary>
internal sealed class SingleAttempt(DbContext db) : ExecutionStrategy(db, maxRetryCount: 0, TimeSpan.Zero)
{
    /// <summary>Commits if the work returns true, and otherwise rolls back.</summary>
    public static Task<bool> InTransactionAsync(DbContext db, Func<Task<bool>> work, CancellationToken cancellation) =>
        new SingleAttempt(db).ExecuteAsync(async () =>
        {
            var transaction = await db.Database.BeginTransactionAsync(cancellation).ConfigureAwait(false);
            await using (transaction.ConfigureAwait(false))
            {
                if (!await work().ConfigureAwait(false))
                {
                    return false;
                }

                await transaction.CommitAsync(cancellation).ConfigureAwait(false);
                return true;
            }
        });

    protected override bool ShouldRetryOn(Exception exception) => false;
}
