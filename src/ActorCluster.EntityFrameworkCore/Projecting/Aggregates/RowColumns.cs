using System.Buffers;
using System.Collections;
using System.Text;
using System.Text.Json;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>A stream as its row is to have it.</summary>
/// <param name="Key">The stream's key.</param>
/// <param name="Version">The stream's version.</param>
/// <param name="Offset">The row includes the topic's events up to this offset.</param>
/// <param name="State">Null if the stream is to have no row.</param>
internal sealed record StreamRow(string Key, long Version, long Offset, object? State)
{
    public string Hash { get; } = ErasureList.HashOf(Key);
}

/// <param name="Name">The column's name in the database.</param>
/// <param name="Property">Its name in the model.</param>
/// <param name="Mapping">Converts a value to a parameter.</param>
/// <param name="Read">Takes the value from a row, and writes nothing into its state.</param>
internal sealed record RowColumn(string Name, string Property, RelationalTypeMapping Mapping, Func<StreamRow, object?> Read);

/// <summary>Reads the values of an aggregate's row as <c>SaveChanges</c> would, without the change tracker.</summary>
internal static class RowColumns
{
    /// <returns>Null if the mapping needs <c>SaveChanges</c>, as subclasses, owned types and generated or added columns do.</returns>
    public static List<RowColumn>? Of(IEntityType entity)
    {
        var isAlone = entity.BaseType is null && !entity.GetDirectlyDerivedTypes().Any() && !entity.GetNavigations().Any();
        if (!isAlone || entity.GetInsertStoredProcedure() is not null || entity.GetTableMappings().ToList() is not [{ Table: var table }])
        {
            return null;
        }

        // A statement finds the old row by the primary key, so no event may change that.
        var key = entity.FindPrimaryKey()!.Properties.Where(part => part.Name != SpaceColumn.NameIn(entity)).ToList();
        if (key is not [{ Name: AggregateModel.Key }])
        {
            return null;
        }

        var columns = entity.GetProperties().Select(property => ColumnOf(entity, property))
            .Concat(entity.GetComplexProperties().Select(nested => ColumnOf(table, nested))).ToList();
        return columns.Contains(null) || columns.Count != table.Columns.Count() ? null : [.. columns.OfType<RowColumn>()];
    }

    private static RowColumn? ColumnOf(IEntityType entity, IProperty property)
    {
        var isSpace = property.Name == SpaceColumn.NameIn(entity);

        // A constant default is for the rows that a migration finds. It must not replace a member that is 0 or false.
        var hasDefault = property.FindAnnotation(RelationalAnnotationNames.DefaultValue) is not null;
        var isGenerated = (property.ValueGenerated != ValueGenerated.Never && !hasDefault)
            || property.GetValueGeneratorFactory() is not null;
        Func<StreamRow, object?>? read = property.Name switch
        {
            _ when isSpace => _ => SpaceColumn.SpaceFor(context: null),
            _ when isGenerated => null,
            AggregateModel.Key => row => row.Key,
            AggregateModel.KeyHash => row => row.Hash,
            AggregateModel.Version => row => row.Version,
            AggregateModel.Offset => row => row.Offset,
            _ when property.IsShadowProperty() => null,
            _ => ReaderOf(property.GetGetter()),
        };
        return read is not null && property.GetTableColumnMappings().ToList() is [var mapping]
            ? new(mapping.Column.Name, property.Name, mapping.TypeMapping, read)
            : null;

        static Func<StreamRow, object?> ReaderOf(IClrPropertyGetter getter) => row => getter.GetClrValue(row.State!);
    }

    private static RowColumn? ColumnOf(ITable table, IComplexProperty nested)
    {
        var type = nested.ComplexType;
        var isFlat = !type.GetComplexProperties().Any() && type.GetProperties().All(each => !each.IsShadowProperty());
        if (!isFlat || type.GetContainerColumnName() is not { } name || table.FindColumn(name) is not { } column)
        {
            return null;
        }

        var getter = nested.GetGetter();
        return new(name, nested.Name, column.StoreTypeMapping, row => JsonOf(nested, getter.GetClrValue(row.State!)));
    }

    private static string? JsonOf(IComplexProperty nested, object? value)
    {
        if (value is null)
        {
            return null;
        }

        var json = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(json);
        if (nested.IsCollection)
        {
            writer.WriteStartArray();
            foreach (var item in (IEnumerable)value)
            {
                Write(writer, nested.ComplexType, item ?? throw new InvalidOperationException($"{nested.Name} has a null item"));
            }

            writer.WriteEndArray();
        }
        else
        {
            Write(writer, nested.ComplexType, value);
        }

        writer.Flush();
        return Encoding.UTF8.GetString(json.WrittenSpan);
    }

    private static void Write(Utf8JsonWriter writer, IComplexType type, object item)
    {
        writer.WriteStartObject();
        foreach (var property in type.GetProperties())
        {
            writer.WritePropertyName(property.GetJsonPropertyName()!);
            if (property.GetGetter().GetClrValue(item) is { } value)
            {
                (property.GetJsonValueReaderWriter() ?? property.GetTypeMapping().JsonValueReaderWriter)!.ToJson(writer, value);
            }
            else
            {
                writer.WriteNullValue();
            }
        }

        writer.WriteEndObject();
    }
}
