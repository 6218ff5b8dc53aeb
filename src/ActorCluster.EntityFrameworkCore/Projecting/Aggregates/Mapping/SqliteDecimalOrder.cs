using System.Data.Common;
using System.Globalization;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;

/// <summary>
/// Registers the collation with which SQLite orders decimals. That of EF Core 10 parses them in the current culture, so in German it takes
/// 1.25 for 125: https://github.com/dotnet/efcore/issues/37432.
/// </summary>
internal sealed class SqliteDecimalOrder : DbConnectionInterceptor
{
    private const string Collation = "EF_DECIMAL";

    private static readonly Comparison<string> s_compare = (one, other) => ValueOf(one).CompareTo(ValueOf(other));

    public static SqliteDecimalOrder Instance { get; } = new();

    public override InterceptionResult ConnectionOpening(DbConnection connection, ConnectionEventData eventData, InterceptionResult result)
    {
        if (eventData.Context is { } db && Providers.IsSqlite(db))
        {
            // The package does not reference the provider.
            connection.GetType().GetMethod("CreateCollation", [typeof(string), typeof(Comparison<string>)])
                ?.Invoke(connection, [Collation, s_compare]);
        }

        return result;
    }

    public override ValueTask<InterceptionResult> ConnectionOpeningAsync(
        DbConnection connection, ConnectionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default) =>
        new(ConnectionOpening(connection, eventData, result));

    /// <summary>An exception inside SQLite's callback would end the process, so text that is no number comes first.</summary>
    private static decimal ValueOf(string text) =>
        decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var value) ? value : decimal.MinValue;
}
