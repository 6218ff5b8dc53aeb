using System.Data.Common;
using ActorCluster.EntityFrameworkCore.Tables.LocalFiles;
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
    /// <param name="db">The context.</param>
    /// <param name="subject">Names the work in an error.</param>
    /// <param name="work">Writes one of this package's rows, and then calls the application's code.</param>
    /// <param name="hasFirstWrite">Whether the transaction still sees that row; null if no code of the application runs.</param>
    /// <param name="cancellation">Cancels the transaction.</param>
    /// <exception cref="InvalidOperationException">The transaction has failed, although the work has returned normally.</exception>
    public static Task<bool> InTransactionAsync(
        DbContext db, string subject, Func<Task<bool>> work, Func<Task<bool>>? hasFirstWrite, CancellationToken cancellation)
    {
        return LocalFile.Of(db)?.WriteInTurnAsync(RunOnceAsync, cancellation) ?? RunOnceAsync();

        Task<bool> RunOnceAsync() => new SingleAttempt(db).ExecuteAsync(async () =>
        {
            var transaction = await db.Database.BeginTransactionAsync(cancellation).ConfigureAwait(false);
            await using (transaction.ConfigureAwait(false))
            {
                await TransactionMarks.AddAsync(db, cancellation).ConfigureAwait(false);
                if (!await work().ConfigureAwait(false))
                {
                    return false;
                }

                if (hasFirstWrite is not null)
                {
                    await RequireIntactAsync(subject, hasFirstWrite).ConfigureAwait(false);
                }

                await transaction.CommitAsync(cancellation).ConfigureAwait(false);
                return true;
            }
        });
    }

    protected override bool ShouldRetryOn(Exception exception) => false;

    /// <summary>
    /// A commit can succeed and store nothing. After an SQL error, PostgreSQL refuses every query and turns COMMIT into ROLLBACK. After
    /// a deadlock, MySQL has rolled back already, and COMMIT finds nothing to do.
    /// </summary>
    public static async Task RequireIntactAsync(string subject, Func<Task<bool>> hasFirstWrite)
    {
        var lost = $"the transaction for {subject} cannot commit";
        const string Remedy = "If your code catches an SQL error, set a savepoint before the statement and roll back to it";
        try
        {
            if (!await hasFirstWrite().ConfigureAwait(false))
            {
                throw new InvalidOperationException($"{lost}: the database has rolled it back. {Remedy}");
            }
        }
        catch (DbException cause)
        {
            throw new InvalidOperationException($"{lost}: {cause.Message}. {Remedy}", cause);
        }
    }
}
