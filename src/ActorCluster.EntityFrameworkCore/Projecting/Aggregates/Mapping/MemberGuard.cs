using System.Collections;
using System.Reflection;
using ActorCluster.Client.Aggregates.Ids;
using ActorCluster.Client.Values.Serialization;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;

/// <summary>
/// Refuses an object whose properties a query would read wrongly. A row stores the field <c>_total</c>, and a query takes the property
/// <c>Total</c> for it. Only the values can tell <c>Total => _total</c> from <c>Total => 2 * _total</c>.
/// </summary>
internal sealed class MemberGuard
{
    private readonly List<(PropertyInfo Shown, FieldInfo Field)> _getters = [];
    private readonly List<(IReadOnlyProperty Column, WrappedId Id, bool HasOwnGetter)> _ids = [];

    /// <param name="type">An entity or a complex type of an aggregate's table.</param>
    public MemberGuard(IReadOnlyTypeBase type)
    {
        foreach (var member in type.GetMembers().Where(each => each.FieldInfo is not null))
        {
            if ((member.PropertyInfo ?? BackingLists.PropertyOf(member)) is { } shown && HasOwnGetter(shown))
            {
                _getters.Add((shown, member.FieldInfo!));
            }

            if (member is IReadOnlyProperty column && IdColumns.StoredIn(column) is { } id
                && (HasOwnGetter(id.Value) || !id.Field.FieldType.IsValueType))
            {
                _ids.Add((column, id, HasOwnGetter(id.Value)));
            }
        }
    }

    /// <exception cref="InvalidOperationException">The row would be wrong.</exception>
    public void Require(object owner)
    {
        foreach (var (shown, field) in _getters)
        {
            RequireSame(shown, field, owner);
        }

        foreach (var (column, id, hasOwnGetter) in _ids)
        {
            var value = column.FieldInfo!.GetValue(owner);
            var items = column.IsPrimitiveCollection ? value as IEnumerable : new[] { value };
            foreach (var item in items?.OfType<object>() ?? [])
            {
                if (hasOwnGetter)
                {
                    RequireSame(id.Value, id.Field, item);
                }

                if (id.Field.GetValue(item) is null)
                {
                    throw new InvalidOperationException(
                        $"{column.Name} holds a {id.Type.Name} whose {id.Value.Name} is null, which its column cannot tell from no "
                        + $"{id.Type.Name}: give it a value, or make {column.Name} nullable and leave it null");
                }
            }
        }
    }

    private static bool HasOwnGetter(PropertyInfo property) => property.GetMethod is { } getter && !TypeFields.IsGenerated(getter);

    private static void RequireSame(PropertyInfo shown, FieldInfo field, object owner)
    {
        object? value;
        try
        {
            value = shown.GetValue(owner);
        }
        catch (TargetInvocationException)
        {
            // A getter such as "_name ?? throw" gives no result in memory from which a query could differ.
            return;
        }

        if (!AreSame(value, field.GetValue(owner)))
        {
            throw new InvalidOperationException(
                $"{shown.DeclaringType!.Name}.{shown.Name} returns another value than its field {TypeFields.NameOf(field)}, which "
                + "queries would read in its place: rename the property or the field");
        }
    }

    /// <summary>A getter may return a copy or a read-only view of a collection.</summary>
    private static bool AreSame(object? one, object? other) => Equals(one, other)
        || (one is IEnumerable items and not string && other is IEnumerable others
            && items.Cast<object?>().SequenceEqual(others.Cast<object?>()));
}
