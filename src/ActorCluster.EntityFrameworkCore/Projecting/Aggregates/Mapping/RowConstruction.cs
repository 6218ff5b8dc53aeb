using System.Reflection;
using ActorCluster.Client.Values.Serialization;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;

/// <summary>
/// Decides how queries create the objects of a row. EF Core passes no nested object to a constructor, which rules out positional records.
/// But an object whose fields all come from the row needs no constructor.
/// </summary>
internal sealed class RowConstruction(IConstructorBindingFactory inner) : IConstructorBindingFactory
{
    private delegate void Binder<in T>(T type, out InstantiationBinding binding, out InstantiationBinding? serviceOnly);

    public void GetBindings(
        IConventionEntityType entityType, out InstantiationBinding constructorBinding, out InstantiationBinding? serviceOnlyBinding) =>
        Bind(entityType, inner.GetBindings, out constructorBinding, out serviceOnlyBinding);

    public void GetBindings(
        IMutableEntityType entityType, out InstantiationBinding constructorBinding, out InstantiationBinding? serviceOnlyBinding) =>
        Bind(entityType, inner.GetBindings, out constructorBinding, out serviceOnlyBinding);

    public void GetBindings(
        IReadOnlyEntityType entityType, out InstantiationBinding constructorBinding, out InstantiationBinding? serviceOnlyBinding) =>
        Bind(entityType, inner.GetBindings, out constructorBinding, out serviceOnlyBinding);

    public void GetBindings(
        IReadOnlyComplexType complexType, out InstantiationBinding constructorBinding, out InstantiationBinding? serviceOnlyBinding) =>
        Bind(complexType, inner.GetBindings, out constructorBinding, out serviceOnlyBinding);

    private static void Bind<T>(T type, Binder<T> byConstructor, out InstantiationBinding binding, out InstantiationBinding? serviceOnly)
        where T : IReadOnlyTypeBase
    {
        if (type.IsPropertyBag || AggregateModel.TableOf(type) is null)
        {
            byConstructor(type, out binding, out serviceOnly);
            return;
        }

        var mapped = type.GetMembers().Select(member => member.FieldInfo).OfType<FieldInfo>().ToList();
        var unmapped = TypeFields.All(type.ClrType).FirstOrDefault(field => !mapped.Exists(field.HasSameMetadataDefinitionAs));
        if (unmapped is null)
        {
            binding = new BlankObject(type.ClrType);
            serviceOnly = binding;
            return;
        }

        try
        {
            byConstructor(type, out binding, out serviceOnly);
            binding = ConstructedObject.Around(binding, type);
        }
        catch (InvalidOperationException cause)
        {
            throw new InvalidOperationException(
                $"{type.ClrType.Name}.{TypeFields.NameOf(unmapped)} has no column, so a constructor must initialize it: "
                + "add a private constructor without parameters",
                cause);
        }
    }
}
