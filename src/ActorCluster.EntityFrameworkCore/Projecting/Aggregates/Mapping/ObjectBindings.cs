using System.Linq.Expressions;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;

/// <summary>An object on which no constructor has run. EF Core then sets each field.</summary>
internal sealed class BlankObject(Type type) : InstantiationBinding([])
{
    private static readonly MethodInfo s_allocate = new Func<Type, object>(RuntimeHelpers.GetUninitializedObject).Method;

    public override Type RuntimeType => type;

    public override Expression CreateConstructorExpression(ParameterBindingInfo bindingInfo) => type.IsValueType
        ? Expression.Default(type)
        : Expression.Convert(Expression.Call(s_allocate, Expression.Constant(type, typeof(Type))), type);

    public override InstantiationBinding With(IReadOnlyList<ParameterBinding> parameterBindings) => this;
}

/// <summary>
/// An object from a constructor, without the initial values of its nested objects. EF Core would add a document's items to the initial
/// list, and would not assign a null document.
/// </summary>
internal sealed class ConstructedObject(InstantiationBinding constructor, List<FieldInfo> nested)
    : InstantiationBinding(constructor.ParameterBindings)
{
    public InstantiationBinding Constructor => constructor;

    public override Type RuntimeType => constructor.RuntimeType;

    public static InstantiationBinding Around(InstantiationBinding constructor, IReadOnlyTypeBase type) =>
        type.GetComplexProperties().Select(each => each.FieldInfo).OfType<FieldInfo>().ToList() is [_, ..] nested
            ? new ConstructedObject(constructor, nested)
            : constructor;

    public override Expression CreateConstructorExpression(ParameterBindingInfo bindingInfo)
    {
        var made = Expression.Variable(RuntimeType);
        var resets = nested.Select(field => Expression.Field(made, field).Assign(Expression.Default(field.FieldType)));
        return Expression.Block([made], [Expression.Assign(made, constructor.CreateConstructorExpression(bindingInfo)), .. resets, made]);
    }

    public override InstantiationBinding With(IReadOnlyList<ParameterBinding> parameterBindings) =>
        new ConstructedObject(constructor.With(parameterBindings), nested);
}
