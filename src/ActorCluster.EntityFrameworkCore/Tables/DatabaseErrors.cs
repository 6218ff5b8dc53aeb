using System.Data.Common;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>Recognizes the errors of the supported databases. SQLite has one code for all mistakes in a statement.</summary>
internal static class DatabaseErrors
{
    private const string UndefinedTable = "42P01";
    private const string UndefinedColumn = "42703";

    /// <summary>EF Core wraps a database's error in a text that names no cause, such as "likely due to a transient failure".</summary>
    /// <returns>Null if the failure does not come from a database.</returns>
    public static DbException? In(Exception? failure) => failure switch
    {
        null => null,
        DbException error => error,
        _ => In(failure.InnerException),
    };

    public static bool IsMissingTable(DbException error) => error.SqlState == UndefinedTable || error.Message.Contains("no such table");

    public static bool IsMissingColumn(DbException error) => error.SqlState == UndefinedColumn || error.Message.Contains("no such column");
}
