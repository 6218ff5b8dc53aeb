using ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Querying;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Conventions.Infrastructure;
using Microsoft.EntityFrameworkCore.Query;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;

/// <summary>Everything that aggregates' tables add to a context's options. Other entities of the model are mapped as before.</summary>
internal sealed class TableServices : IDbContextOptionsExtension
{
    public DbContextOptionsExtensionInfo Info => field ??= new Description(this);

    public static void AddTo(DbContextOptionsBuilder options)
    {
        if (options.Options.FindExtension<TableServices>() is null)
        {
            ((IDbContextOptionsBuilderInfrastructure)options).AddOrUpdateExtension(new TableServices());
            QueryGuard.AddTo(options.AddInterceptors(RowWrites.Guard, SqliteStrings.Guard));
        }
    }

    public void ApplyServices(IServiceCollection services)
    {
        new EntityFrameworkRelationalServicesBuilder(services)
            .TryAdd<IConventionSetPlugin, TableConventions>()
            .TryAdd<IMemberTranslatorPlugin, IdColumns>()
            .TryAdd<IMemberTranslatorPlugin, TimeTranslator>()
            .TryAdd<IMethodCallTranslatorPlugin, TimeTranslator>();

        // The provider registers EF Core's own factory, and may do that after this call.
        var defaults = new ServiceCollection();
        new EntityFrameworkServicesBuilder(defaults).TryAddCoreServices();
        var own = services.Concat(defaults).Where(each => each.ServiceType == typeof(IConstructorBindingFactory))
            .Select(each => each.ImplementationType).OfType<Type>().First();
        services.Replace(ServiceDescriptor.Singleton<IConstructorBindingFactory>(provider =>
            new RowConstruction((IConstructorBindingFactory)ActivatorUtilities.CreateInstance(provider, own))));
    }

    public void Validate(IDbContextOptions options)
    {
    }

    private sealed class Description(TableServices services) : DbContextOptionsExtensionInfo(services)
    {
        public override bool IsDatabaseProvider => false;

        public override string LogFragment => "using aggregate tables ";

        public override int GetServiceProviderHashCode() => 0;

        public override bool ShouldUseSameServiceProvider(DbContextOptionsExtensionInfo other) => other is Description;

        public override void PopulateDebugInfo(IDictionary<string, string> debugInfo) => debugInfo["ActorCluster:AggregateTables"] = "1";
    }
}
