using System.Globalization;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Streams;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels.Projecting;

/// <summary>
/// Deletes the rows of erased streams from a table whose primary key has the event's key. A lane calls it between reading a batch and
/// writing it. So a table never passes an erasure that it has not applied, and its position tells which ones can be left.
/// </summary>
internal sealed class RowErasure(string topic, TableShape table, int column, ReadModelParts parts)
{
    private const int ErasuresPerPage = 10_000;

    /// <summary>The last erasure that this object has seen.</summary>
    private long _after;

    /// <summary>The column by which every erased row is found. A column of numbers is none: its 7 may stem from the key "007".</summary>
    public static int? ColumnOf(IReadModel model) =>
        KeyColumnOf(model) is { } column && ((ReadModelSettings)model).Columns[column].Type == "TEXT" ? column : null;

    public static RowErasure? Of(IReadModel model, ModelDatabase database, ReadModelParts parts) => KeyColumnOf(model) is { } column
        ? new(model.Source.Name, new RowRules((ReadModelSettings)model, database.IsPostgres).Shape, column, parts)
        : null;

    /// <returns>Whether there were new erasures. A batch that was read before may then have erased events.</returns>
    /// <exception cref="TablesMovedException">Nothing was deleted.</exception>
    public async Task<bool> ApplyAsync(ModelDatabase database, ModelRecord record)
    {
        HashSet<long> hashes = [];
        var after = _after;
        for (var hasMore = true; hasMore;)
        {
            var (page, _) = await parts.ReadAsync<NewErasures>(new NewErasuresQuery(topic, after, ErasuresPerPage));
            hashes.UnionWith(page.Erasures.Where(each => each.LastOffset >= record.At.Position).Select(each => each.KeyHash));
            after = page.Erasures is [.., var last] ? last.Index : after;
            hasMore = page.HasMore;
        }

        if (hashes.Count > 0)
        {
            database.Write(() =>
            {
                record.MoveTo(database, record.At);

                // The log keeps no erased key, so each key of the table is hashed.
                database.Delete(table, [column], [.. database.ValuesOf(table, column).Where(IsErased).Select(RowOf)]);
            });
        }

        _after = after;
        return hashes.Count > 0;

        bool IsErased(object key) => hashes.Contains((long)GroupMembers.HashOf(Convert.ToString(key, CultureInfo.InvariantCulture)!));
    }

    /// <summary>The column with the stream's key; null if the read model has none in its primary key, or is a class.</summary>
    private static int? KeyColumnOf(IReadModel model) => model.Source.Kind == SourceKind.Topic && model is ReadModelSettings declared
        && declared.Columns.ToList().FindIndex(each => each.Path == "@key" && declared.Key.Split(',').Contains(each.Name)) is >= 0 and var i
        ? i
        : null;

    private object?[] RowOf(object key)
    {
        var row = new object?[table.Columns.Count];
        row[column] = key;
        return row;
    }
}
