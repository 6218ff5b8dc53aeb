using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>Recognizes the providers for which the package has its own statements or types. It references none of them.</summary>
internal static class Providers
{
    public const string Sqlite = "Microsoft.EntityFrameworkCore.Sqlite";
    public const string Postgres = "Npgsql.EntityFrameworkCore.PostgreSQL";
    public const string SqlServer = "Microsoft.EntityFrameworkCore.SqlServer";

    public static bool IsSqlite(DbContext db) => db.Database.ProviderName == Sqlite;

    public static bool IsPostgres(DbContext db) => db.Database.ProviderName == Postgres;

    public static bool IsSupported(DbContext db) => IsSqlite(db) || IsPostgres(db);
}
