using System.Runtime.CompilerServices;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Querying;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.EntityFrameworkCore.Metadata.Conventions;
using Microsoft.EntityFrameworkCore.Metadata.Conventions.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;

/// <summary>Completes aggregates' tables after <c>OnModelCreating</c>, so that the application's own configuration goes first.</summary>
internal sealed class TableConventions(IDatabaseProvider provider) : IConventionSetPlugin, IModelInitializedConvention
{
    private static readonly ConditionalWeakTable<IReadOnlyModel, object?> s_models = [];

    /// <exception cref="InvalidOperationException">These conventions will not run for the table's model.</exception>
    public static void Require(IReadOnlyEntityType table)
    {
        if (!s_models.TryGetValue(table.Model, out _))
        {
            throw new InvalidOperationException(
                $"this context is not prepared for the table of {table.ClrType.Name}: "
                + "call services.AddAggregateTables, or UseAggregateTables() on the context's options");
        }
    }

    /// <summary>EF Core applies the attributes of new members between two steps.</summary>
    public ConventionSet ModifyConventions(ConventionSet conventionSet)
    {
        conventionSet.ModelInitializedConventions.Add(this);
        conventionSet.ModelFinalizingConventions.InsertRange(0, [new Step(AddMembers), new Step(Complete)]);
        return conventionSet;
    }

    public void ProcessModelInitialized(IConventionModelBuilder modelBuilder, IConventionContext<IConventionModelBuilder> context) =>
        s_models.AddOrUpdate(modelBuilder.Metadata, null);

    private static void AddMembers(IConventionEntityType table)
    {
        foreach (var type in table.GetDerivedTypesInclusive().ToList())
        {
            ComplexMembers.AddTo((IMutableTypeBase)type);
        }
    }

    private void Complete(IConventionEntityType table)
    {
        var columns = AggregateModel.PartsOf(table).SelectMany(type => type.GetDeclaredProperties()).Cast<IConventionProperty>();
        foreach (var column in columns.Where(each => !each.IsShadowProperty()).ToList())
        {
            // SaveChanges would store the column's default for a member that is 0 or false.
            if (column.FindAnnotation(RelationalAnnotationNames.DefaultValue) is not null || column.GetDefaultValueSql() is not null)
            {
                column.Builder.ValueGenerated(ValueGenerated.Never, fromDataAnnotation: true);
            }
        }

        foreach (var type in table.GetDerivedTypesInclusive().ToList())
        {
            new ColumnTypes(provider.Name, table[TimeColumns.UtcAnnotation] is true).Complete(type, allowsNull: true);
            TimeColumns.AddInstantsTo((IMutableEntityType)type);
            foreach (var key in type.GetDeclaredForeignKeys().Where(each => !each.IsBaseLinking()).ToList())
            {
                key.Builder.OnDelete(DeleteBehavior.Restrict, fromDataAnnotation: true);
            }
        }

        columns.Cast<IMutableProperty>().ToList().ForEach(ColumnConverters.SuitDeclaredType);
        if (AggregateModel.PartsOf(table).Any(TimeColumns.AreIn))
        {
            TimeUses.RewriteFiltersOf((IMutableEntityType)table);
        }
    }

    private sealed class Step(Action<IConventionEntityType> run) : IModelFinalizingConvention
    {
        public void ProcessModelFinalizing(IConventionModelBuilder modelBuilder, IConventionContext<IConventionModelBuilder> context) =>
            modelBuilder.Metadata.GetEntityTypes().Where(AggregateModel.IsAggregate).ToList().ForEach(run);
    }
}
