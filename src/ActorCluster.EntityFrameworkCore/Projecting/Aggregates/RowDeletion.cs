using System.Reflection;
using System.Runtime.CompilerServices;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Values.Serialization;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>
/// Keeps the condition of <c>DeleteRowWhen</c>. Migrations and compiled models write annotations as source code, so the model has only a
/// mark. The function belongs to the design-time model, for which <c>OnModelCreating</c> always runs.
/// </summary>
internal static class RowDeletion
{
    private const string Annotation = "ActorCluster:DeletesRows";

    private static readonly ConditionalWeakTable<IReadOnlyEntityType, Delegate> s_conditions = [];

    public static void Set(IMutableEntityType table, Delegate condition)
    {
        table.SetAnnotation(Annotation, true);
        s_conditions.AddOrUpdate(table, condition);
    }

    /// <returns>Null if every state has a row.</returns>
    public static Delegate? ConditionOf(DbContext db, IEntityType table)
    {
        if (table[Annotation] is null)
        {
            return null;
        }

        return db.GetService<IDesignTimeModel>().Model.FindEntityType(table.Name) is { } own && s_conditions.TryGetValue(own, out var found)
            ? found
            : throw new InvalidOperationException($"the compiled model still has a DeleteRowWhen for {table.Name}: compile it again");
    }

    /// <summary>A class that was written for Marten would keep the rows that it means to delete.</summary>
    public static string? MistakeOf(IEntityType table)
    {
        var name = table.ClrType.Name;
        var asksForDeletion = table.ClrType.WithBaseClasses().SelectMany(type => type.GetMethods(TypeFields.Declared | BindingFlags.Static))
            .Where(method => method.Name == "ShouldDelete").SelectMany(method => method.GetParameters())
            .Any(parameter => DeclaredTopic.Of(parameter.ParameterType) is not null);
        return asksForDeletion && table[Annotation] is null
            ? $"{name}.ShouldDelete is never called: let an Apply mark the state, and add DeleteRowWhen to model.AggregateTable<{name}>()"
            : null;
    }
}
