using ActorCluster.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A context whose model comes with its options.</summary>
internal sealed class ModelDb(DbContextOptions<ModelDb> options) : DbContext(options)
{
    private readonly Action<ModelBuilder> _build =
        options.GetExtension<CoreOptionsExtension>().Interceptors!.OfType<Recipe>().Single().Build;

    public static TOptions Use<TOptions>(TOptions options, Action<ModelBuilder> build)
        where TOptions : DbContextOptionsBuilder
    {
        options.AddInterceptors(new Recipe(build)).ReplaceService<IModelCacheKeyFactory, ModelKeys>();
        return options;
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder) => _build(modelBuilder.AddActorClusterTables());

    private sealed record Recipe(Action<ModelBuilder> Build) : IInterceptor;

    private sealed class ModelKeys : IModelCacheKeyFactory
    {
        public object Create(DbContext context, bool designTime) => (((ModelDb)context)._build, designTime);
    }
}
