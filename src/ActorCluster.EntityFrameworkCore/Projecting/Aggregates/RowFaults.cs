using System.Data.Common;
using System.Net.Sockets;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>Tells a row that the database refuses from a database that does not work.</summary>
internal static class RowFaults
{
    /// <summary>SQLSTATE's classes for bad data, violated constraints, exceeded limits, and errors that a trigger raises.</summary>
    private static readonly string[] RowStates = ["22", "23", "54", "P0", "45"];

    /// <summary>SQLITE_TOOBIG, SQLITE_CONSTRAINT and SQLITE_MISMATCH.</summary>
    private static readonly int[] SqliteRowCodes = [18, 19, 20];

    /// <summary>An error that is not the database's comes from the row's values, such as a converter's.</summary>
    public static bool ConcernsRow(Exception failure)
    {
        for (var cause = failure; cause is not null; cause = cause.InnerException)
        {
            var isOutage = cause is IOException or SocketException or TimeoutException or OperationCanceledException or OutOfMemoryException
                or ObjectDisposedException;
            if (isOutage || (cause is DbException refusal && !IsAboutValues(refusal)))
            {
                return false;
            }
        }

        return true;
    }

    private static bool IsAboutValues(DbException refusal)
    {
        // The package does not reference the provider, whose exception has no SQLSTATE.
        if (refusal.GetType().GetProperty("SqliteErrorCode")?.GetValue(refusal) is int code)
        {
            return SqliteRowCodes.Contains(code);
        }

        return !refusal.IsTransient && refusal.SqlState is { Length: 5 } state && RowStates.Contains(state[..2]);
    }
}
