namespace ActorCluster.EntityFrameworkCore.Tables;

internal static class RawSql
{
    /// <summary>EF Core takes raw SQL for a format string, and the application may have braces in a table's or a column's name.</summary>
    public static string Escape(string sql) => sql.Replace("{", "{{").Replace("}", "}}");
}
