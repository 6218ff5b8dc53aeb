using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>Recognizes the providers for which the package has faster statements. It references none of them.</summary>
internal static class Providers
{
    public static bool IsSqlite(DbContext db) => db.Database.ProviderName == "Microsoft.EntityFrameworkCore.Sqlite";

    public static bool IsPostgres(DbContext db) => db.Database.ProviderName == "Npgsql.EntityFrameworkCore.PostgreSQL";
}
