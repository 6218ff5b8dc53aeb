using System.Globalization;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values.Serialization;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>Names the code that makes a table's rows, as the <see cref="OwnerTag"/> of its owners.</summary>
internal sealed class TableBuild(IEntityType entity, string topic)
{
    private long? _tag;

    /// <summary>Null without <c>HasCodeVersion</c>.</summary>
    public int? Version => entity[AggregateModel.CodeVersionAnnotation] as int?;

    /// <summary>Whether a takeover has found no columns of another mapping. All spaces share them.</summary>
    public bool HasOwnColumns { get; set; }

    public long TagOf<T>(ValueSerializer values)
        where T : class => _tag ??= Hash(
        Version is { } version
            ? [version.ToString(CultureInfo.InvariantCulture)]
            : [$"{typeof(T)}", AggregateType<T>.Instance.CodeFingerprint, values.Fingerprint, TimeZoneInfo.Local.Id]);

    private long Hash(string[] code)
    {
        var types = entity.GetDerivedTypesInclusive().ToList();
        var nested = AggregateModel.PartsOf(entity).OfType<IReadOnlyComplexType>().SelectMany(type => type.GetProperties());
        var columns = types.SelectMany(type => type.GetTableMappings()).SelectMany(mapping => mapping.Table.Columns)
            .Select(column => $"{column.Name} {column.StoreType}").Concat(nested.Select(member => member.Name));
        var hash = ApplicationCode.HashOf([topic, .. code, .. columns.Order(StringComparer.Ordinal)]);
        return long.Parse(hash.AsSpan(0, 16), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
    }
}
