using ActorCluster.ReadModels.Projecting;
using Microsoft.Data.Sqlite;

namespace ActorCluster.ReadModels.Stores;

/// <summary>What follows when a query or a write meets a wrong checksum, or other corruption.</summary>
internal sealed partial class SqliteDatabase
{
    private readonly Lock _checkGate = new();
    private Task<bool>? _check;
    private SqliteException? _suspicion;
    private TablesCheck.Verdict _lastVerdict;

    /// <summary>A query has met damage. The next <see cref="Write"/> treats it as its own, and so checks the file.</summary>
    public void Suspect(SqliteException damage) => Volatile.Write(ref _suspicion, damage);

    /// <summary>Checks a suspected file at once. Concurrent callers share one check.</summary>
    /// <returns>Whether a query is worth repeating. Replacing a damaged file is left to <see cref="Write"/>.</returns>
    public Task<bool> TryClearSuspicionAsync()
    {
        lock (_checkGate)
        {
            return _check = _check is { IsCompleted: false }
                ? _check
                : Task.Factory.StartNew(TryClearSuspicion, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
    }

    private bool TryClearSuspicion()
    {
        lock (_gate)
        {
            if (!_isDisposed && Volatile.Read(ref _suspicion) is not null && Check() == TablesCheck.Verdict.Intact)
            {
                Volatile.Write(ref _suspicion, null);
            }

            return _lastVerdict == TablesCheck.Verdict.Intact;
        }
    }

    private void DiscardIfDamaged(SqliteException damage)
    {
        if (Check() != TablesCheck.Verdict.Damaged)
        {
            // A rebuild may have met it in the attached file.
            Live?.Suspect(damage);
            Live?.TryClearSuspicion();
            return;
        }

        if (Live is null)
        {
            TablesFile.PutAsideDamaged(file);
        }

        DeleteFiles(file);
        throw new ProjectionException($"{file} was damaged and is made anew from the log: {damage.Message}", damage);
    }

    private TablesCheck.Verdict Check()
    {
        Close();
        return _lastVerdict = TablesCheck.Run(file);
    }
}
