using System.Runtime.CompilerServices;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// Moves a projection's position if its row still has the expected owner and position. Every batch runs this, and translating it from LINQ
/// each time would cost more than the database's work.
/// </summary>
internal sealed class FenceStatement
{
    private static readonly ConditionalWeakTable<IEntityType, FenceStatement> ByModel = [];

    /// <summary>The first three are set, and the others compared.</summary>
    private static readonly string[] Properties =
    [
        nameof(ProjectionRow.Owner), nameof(ProjectionRow.Position), nameof(ProjectionRow.PublishedAtUnixMs),
        nameof(ProjectionRow.Name), nameof(ProjectionRow.Owner), nameof(ProjectionRow.Position),
    ];

    private readonly string _text;
    private readonly (string Name, RelationalTypeMapping Mapping)[] _parameters;

    private FenceStatement(IEntityType entity, ISqlGenerationHelper sql)
    {
        var columns = Array.ConvertAll(Properties, name => entity.GetProperty(name).GetTableColumnMappings().First());
        var terms = columns.Select((each, index) =>
            $"{sql.DelimitIdentifier(each.Column.Name)} = {sql.GenerateParameterNamePlaceholder($"p{index}")}").ToList();
        var table = sql.DelimitIdentifier(entity.GetTableName()!, entity.GetSchema());
        _text = RawSql.Escape($"UPDATE {table} SET {string.Join(", ", terms[..3])} WHERE {string.Join(" AND ", terms[3..])}");
        _parameters = [.. columns.Select((each, index) => (sql.GenerateParameterName($"p{index}"), each.TypeMapping))];
    }

    /// <returns>False if the row has another owner or position than <paramref name="before"/>.</returns>
    public static async Task<bool> RunAsync(
        DbContext db, string name, ProjectionProgress before, ProjectionProgress after, CancellationToken cancellation)
    {
        var statement = ByModel.GetValue(db.TypeOf<ProjectionRow>(), entity => new(entity, db.GetService<ISqlGenerationHelper>()));
        object?[] values = [after.Owner, after.Position, after.PublishedAtUnixMs, name, before.Owner, before.Position];
        using var factory = db.Database.GetDbConnection().CreateCommand();
        var parameters = statement._parameters
            .Select(object (each, index) => each.Mapping.CreateParameter(factory, each.Name, values[index], nullable: true));
        return await db.Database.ExecuteSqlRawAsync(statement._text, [.. parameters], cancellation).ConfigureAwait(false) > 0;
    }
}
