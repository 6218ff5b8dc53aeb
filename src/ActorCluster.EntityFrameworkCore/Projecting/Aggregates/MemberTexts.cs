using System.Collections;
using System.Globalization;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>
/// Gives a mapped member a text that is the same before and after a round trip through the database. So it sorts sets, dictionaries and
/// the rows of an owned table, and rounds decimals and times as their columns may.
/// </summary>
internal sealed class MemberTexts
{
    private const int MaxDepth = 64;
    private const int TicksPerMicrosecond = 10;

    private bool _hasUnordered;

    private MemberTexts()
    {
    }

    /// <summary>The members that a state decides.</summary>
    public static IEnumerable<IPropertyBase> MembersOf(ITypeBase type) =>
    [
        .. type.GetProperties().Where(each => !each.IsShadowProperty() && !RowColumns.IsGenerated(each) && !IsOfOwner(type, each)),
        .. type.GetComplexProperties(),
        .. RowColumns.OwnedBy(type),
    ];

    public static (string Text, bool HasUnordered) Of(IPropertyBase member, object owner)
    {
        var texts = new MemberTexts();
        return (texts.OfMember(member, owner), texts._hasUnordered);
    }

    private static bool IsOfOwner(ITypeBase type, IProperty property) => type is IEntityType entity
        && (entity.FindOwnership()?.Properties.Contains(property) ?? property.Name == SpaceColumn.NameIn(entity));

    private static bool IsUnordered(object items) => items is IDictionary || items.GetType().GetInterfaces().Any(each =>
        each.IsGenericType && each.GetGenericTypeDefinition() is var kind && (kind == typeof(ISet<>) || kind == typeof(IReadOnlySet<>)));

    private string OfMember(IPropertyBase member, object owner)
    {
        var value = member.GetGetter().GetClrValue(owner);
        if (member is IProperty property)
        {
            var isRounded = value is decimal && property.GetScale() is not null;
            return OfValue(isRounded ? Math.Round((decimal)value!, property.GetScale()!.Value, MidpointRounding.AwayFromZero) : value, 0);
        }

        var type = member is INavigation owned ? owned.TargetEntityType : (ITypeBase)((IComplexProperty)member).ComplexType;
        if (!member.IsCollection)
        {
            return OfObject(type, value);
        }

        var items = ((IEnumerable?)value ?? Array.Empty<object>()).Cast<object?>().Select(item => OfObject(type, item));
        return Join(items, isUnordered: !type.IsMappedToJson() || (value is not null && IsUnordered(value)));
    }

    private string OfObject(ITypeBase type, object? value) =>
        value is null ? "null" : $"{{{string.Join(", ", MembersOf(type).Select(each => $"{each.Name}: {OfMember(each, value)}"))}}}";

    private string OfValue(object? value, int depth) => value switch
    {
        _ when depth > MaxDepth => throw new InvalidOperationException("a member is nested too deeply"),
        null => "null",
        string text => $"'{text.Replace("'", "''")}'",
        byte[] bytes => Convert.ToHexString(bytes),
        decimal number => number.ToString("G29", CultureInfo.InvariantCulture),
        DateTime time => $"{time.Ticks / TicksPerMicrosecond}",
        DateTimeOffset time => $"{time.UtcTicks / TicksPerMicrosecond}",
        TimeOnly time => $"{time.Ticks / TicksPerMicrosecond}",
        TimeSpan time => $"{time.Ticks / TicksPerMicrosecond}",
        IFormattable scalar when value is Enum || TypeFields.IsOfFramework(value.GetType()) =>
            scalar.ToString(null, CultureInfo.InvariantCulture),
        IEnumerable items => Join(items.Cast<object?>().Select(item => OfValue(item, depth + 1)), IsUnordered(items)),
        _ when TypeFields.IsOfFramework(value.GetType()) && !value.GetType().IsGenericType => $"{value}",
        _ => $"{value.GetType().Name}({string.Join(", ", PartsOf(value).Select(part => OfValue(part, depth + 1)))})",
    };

    /// <summary>The framework's generic types here are pairs and tuples, whose public members have all their data.</summary>
    private static IEnumerable<object?> PartsOf(object value)
    {
        var type = value.GetType();
        return TypeFields.IsOfFramework(type)
            ? ValueSerializer.Default.ContractOf(type).Properties.Select(each => each.Get?.Invoke(value))
            : TypeFields.Data(type).Select(each => each.GetValue(value));
    }

    private string Join(IEnumerable<string> items, bool isUnordered)
    {
        _hasUnordered |= isUnordered;
        return $"[{string.Join(", ", isUnordered ? items.Order(StringComparer.Ordinal) : items)}]";
    }
}
