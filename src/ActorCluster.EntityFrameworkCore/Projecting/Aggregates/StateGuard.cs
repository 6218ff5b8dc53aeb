using System.Collections;
using System.Reflection;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>Refuses a state that a query would not return as it is.</summary>
internal sealed class StateGuard(IEntityType root)
{
    private readonly Dictionary<Type, Shape> _shapes = root.GetDerivedTypesInclusive().ToDictionary(type => type.ClrType, ShapeOf);

    private readonly Dictionary<IReadOnlyTypeBase, MemberGuard> _members =
        AggregateModel.PartsOf(root).ToDictionary(type => type, type => new MemberGuard(type));

    /// <exception cref="InvalidOperationException">The row would be wrong.</exception>
    public void Require(object state)
    {
        // EF Core would store only the members of the base class.
        var type = state.GetType();
        var shape = _shapes.GetValueOrDefault(type)
            ?? throw new InvalidOperationException($"it is a {type.Name}, which the model lacks: add model.Entity<{type.Name}>()");
        _members.GetValueOrDefault(shape.Entity)?.Require(state);
        foreach (var nested in shape.Nested)
        {
            Require(nested, state);
        }

        // A query passes the stored members to the constructor, which would change them a second time.
        if (shape.Constructor?.Invoke(Array.ConvertAll(shape.Arguments, field => field.GetValue(state))) is { } copy
            && Array.Exists(shape.Arguments, field => field.GetValue(state) is IComparable stored && !stored.Equals(field.GetValue(copy))))
        {
            throw new InvalidOperationException(
                $"the constructor of {type.Name} changes its arguments, so queries would return wrong values: "
                + "add a private constructor without parameters");
        }
    }

    private void Require(IComplexProperty nested, object owner)
    {
        var value = nested.GetGetter().GetClrValue(owner);
        if (value is null && !nested.IsNullable)
        {
            throw new InvalidOperationException($"{nested.Name} is null, but the model requires it: give it IsRequired(false)");
        }

        var items = nested.IsCollection ? value as IEnumerable : new[] { value };
        foreach (var item in items?.OfType<object>() ?? [])
        {
            if (item.GetType() != nested.ComplexType.ClrType)
            {
                throw new InvalidOperationException(
                    $"{nested.Name} holds a {item.GetType().Name}, which its column cannot store: "
                    + $"make {nested.ComplexType.ClrType.Name} abstract, and give it a [JsonDerivedType] for each subclass");
            }

            _members.GetValueOrDefault(nested.ComplexType)?.Require(item);
            foreach (var inner in nested.ComplexType.GetComplexProperties())
            {
                Require(inner, item);
            }
        }
    }

    private static Shape ShapeOf(IEntityType entity)
    {
        IComplexProperty[] nested = [.. entity.GetComplexProperties()];
        var construction = (entity.ConstructorBinding as ConstructedObject)?.Constructor ?? entity.ConstructorBinding;
        return construction is ConstructorBinding { ParameterBindings.Count: > 0 } binding
            && binding.ParameterBindings.All(parameter => parameter.ConsumedProperties is [{ FieldInfo: not null }])
            ? new(entity, nested, binding.Constructor, [.. binding.ParameterBindings.Select(each => each.ConsumedProperties[0].FieldInfo!)])
            : new(entity, nested, Constructor: null, Arguments: []);
    }

    private sealed record Shape(IEntityType Entity, IComplexProperty[] Nested, ConstructorInfo? Constructor, FieldInfo[] Arguments);
}
