using System.Buffers;
using System.Collections;
using System.Text;
using System.Text.Json;
using ActorCluster.Client.Aggregates;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;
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

    /// <summary>The rows of the streams that could be loaded, each with the offset of its own last event.</summary>
    public static List<StreamRow> AllIn<T>(TableLoad<T> load)
        where T : class =>
        [.. load.Rows.Where(row => row.Failure is null).Select(row => new StreamRow(row.Key, row.Version, load.OffsetOf(row), row.State))];
}

/// <param name="Name">The column's name in the database.</param>
/// <param name="Property">Its path in the model.</param>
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
            .Concat(entity.GetComplexProperties().SelectMany(nested => ColumnsOf(table, nested, nested.Name, row => row.State))).ToList();
        return columns.Contains(null) || columns.Count != table.Columns.Count() ? null : [.. columns.OfType<RowColumn>()];
    }

    /// <summary>The columns that find one version of a stream's row.</summary>
    public static List<RowColumn> KeysOf(IEntityType entity) =>
        [.. new[] { AggregateModel.KeyHash, AggregateModel.Version, SpaceColumn.NameIn(entity) }.OfType<string>()
            .Select(name => ColumnOf(entity, entity.GetProperty(name))!)];

    /// <summary>The columns that a state of this class decides, in any mapping. Null stands for members in another table.</summary>
    public static List<RowColumn?> MembersOf(IEntityType entity)
    {
        var root = entity.GetRootType();
        if (entity.GetTableMappings().ToList() is not [{ Table: var table }] || table.Name != root.GetTableName())
        {
            return [null];
        }

        var members = MembersOf(table, entity, path: "", row => row.State);
        return entity.FindDiscriminatorProperty() is { } kind
            ? [.. members, ColumnOf(kind, kind.Name, _ => entity.GetDiscriminatorValue())]
            : [.. members];
    }

    private static IEnumerable<RowColumn?> MembersOf(ITable table, IEntityType entity, string path, Func<StreamRow, object?> owner)
    {
        var scalars = entity.GetProperties().Where(each => !each.IsShadowProperty() && !IsGenerated(each))
            .Where(each => each.Name != SpaceColumn.NameIn(entity)).Select(each => ColumnOf(each, path + each.Name, MemberOf(owner, each)));
        var nested = entity.GetComplexProperties().SelectMany(each => ColumnsOf(table, each, path + each.Name, owner));
        return scalars.Concat(nested).Concat(OwnedBy(entity).SelectMany(OfOwned));

        IEnumerable<RowColumn?> OfOwned(INavigation owned)
        {
            var type = owned.TargetEntityType;
            var read = MemberOf(owner, owned);
            if (type.GetContainerColumnName() is { } name)
            {
                return [new(name, path + owned.Name, table.FindColumn(name)!.StoreTypeMapping, row => JsonOf(owned, read(row)))];
            }

            return type.GetTableName() == table.Name ? MembersOf(table, type, $"{path}{owned.Name}.", read) : [null];
        }
    }

    public static IEnumerable<INavigation> OwnedBy(ITypeBase type) =>
        (type as IEntityType)?.GetNavigations().Where(each => each.ForeignKey.IsOwnership && !each.IsOnDependent) ?? [];

    private static RowColumn? ColumnOf(IEntityType entity, IProperty property)
    {
        Func<StreamRow, object?>? read = property.Name switch
        {
            _ when property.Name == SpaceColumn.NameIn(entity) => _ => SpaceColumn.SpaceFor(context: null),
            _ when IsGenerated(property) => null,
            AggregateModel.Key => row => row.Key,
            AggregateModel.KeyHash => row => row.Hash,
            AggregateModel.Version => row => row.Version,
            AggregateModel.Offset => row => row.Offset,
            _ when TimeColumns.ReadersOf(entity).GetValueOrDefault(property.Name) is { } time => row => time(row.State),
            _ when property.IsShadowProperty() => null,
            _ => MemberOf(row => row.State, property),
        };
        return ColumnOf(property, property.Name, read);
    }

    /// <summary>A complex property is one JSON document, or has a column for each of its members.</summary>
    private static IEnumerable<RowColumn?> ColumnsOf(ITable table, IComplexProperty nested, string path, Func<StreamRow, object?> owner)
    {
        var type = nested.ComplexType;
        var read = MemberOf(owner, nested);
        if (AggregateModel.PartsOf(type).SelectMany(each => each.GetProperties()).Any(each => each.IsShadowProperty()))
        {
            return [null];
        }

        if (type.GetContainerColumnName() is { } name)
        {
            var mapping = table.FindColumn(name)?.StoreTypeMapping;
            return [mapping is null ? null : new(name, path, mapping, row => JsonOf(nested, read(row)))];
        }

        return type.GetProperties().Select(each => IsGenerated(each) ? null : ColumnOf(each, $"{path}.{each.Name}", MemberOf(read, each)))
            .Concat(type.GetComplexProperties().SelectMany(inner => ColumnsOf(table, inner, $"{path}.{inner.Name}", read)));
    }

    private static RowColumn? ColumnOf(IProperty property, string path, Func<StreamRow, object?>? read) =>
        read is not null && property.GetTableColumnMappings().ToList() is [var mapping]
            ? new(mapping.Column.Name, path, mapping.TypeMapping, read)
            : null;

    /// <summary>A constant default is for the rows that a migration finds. It must not replace a member that is 0 or false.</summary>
    public static bool IsGenerated(IProperty property) => property.GetValueGeneratorFactory() is not null
        || (property.ValueGenerated != ValueGenerated.Never && property.FindAnnotation(RelationalAnnotationNames.DefaultValue) is null);

    private static Func<StreamRow, object?> MemberOf(Func<StreamRow, object?> owner, IPropertyBase member)
    {
        var getter = member.GetGetter();
        return row => owner(row) is { } value ? getter.GetClrValue(value) : null;
    }

    private static string? JsonOf(IPropertyBase nested, object? value)
    {
        if (value is null)
        {
            return null;
        }

        var json = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(json);
        WriteMember(writer, nested, value);
        writer.Flush();
        return Encoding.UTF8.GetString(json.WrittenSpan);
    }

    private static void WriteMember(Utf8JsonWriter writer, IPropertyBase member, object? value)
    {
        switch (member, value)
        {
            case (IProperty property, not null):
                (property.GetJsonValueReaderWriter() ?? property.GetTypeMapping().JsonValueReaderWriter)!.ToJson(writer, value);
                break;
            case ({ IsCollection: true }, IEnumerable items):
                writer.WriteStartArray();
                foreach (var item in items)
                {
                    WriteObject(writer, TypeOf(member), item ?? throw new InvalidOperationException($"{member.Name} has a null item"));
                }

                writer.WriteEndArray();
                break;
            case (_, not null):
                WriteObject(writer, TypeOf(member), value);
                break;
            default:
                writer.WriteNullValue();
                break;
        }
    }

    private static ITypeBase TypeOf(IPropertyBase nested) =>
        nested is INavigation owned ? owned.TargetEntityType : ((IComplexProperty)nested).ComplexType;

    /// <summary>The order is EF Core's, because SQLite compares a document with a query's parameter as text.</summary>
    private static void WriteObject(Utf8JsonWriter writer, ITypeBase type, object item)
    {
        writer.WriteStartObject();
        foreach (var property in type.GetProperties().Where(each => !each.IsShadowProperty() && each.GetJsonPropertyName() is not null))
        {
            writer.WritePropertyName(property.GetJsonPropertyName()!);
            WriteMember(writer, property, property.GetGetter().GetClrValue(item));
        }

        foreach (var nested in type.GetComplexProperties())
        {
            writer.WritePropertyName(nested.GetJsonPropertyName()!);
            WriteMember(writer, nested, nested.GetGetter().GetClrValue(item));
        }

        foreach (var owned in OwnedBy(type))
        {
            writer.WritePropertyName(owned.TargetEntityType.GetJsonPropertyName()!);
            WriteMember(writer, owned, owned.GetGetter().GetClrValue(item));
        }

        writer.WriteEndObject();
    }
}
