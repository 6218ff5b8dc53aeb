using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>
/// Logs the messages that were added to a context after its last attempt to save. It is one of the context's own services, so EF Core
/// disposes of it with the context, and resets it when the context returns to its pool.
/// </summary>
internal sealed class LostMessages : IResettableService, IDisposable
{
    private ILogger? _log;
    private string _context = "";
    private int _count;

    public static void AddTo(DbContextOptionsBuilder options) =>
        ((IDbContextOptionsBuilderInfrastructure)options).AddOrUpdateExtension(new Extension());

    /// <returns>Null for a context that has not taken the host's options.</returns>
    public static LostMessages? Of(DbContext db) => db.GetInfrastructure().GetService<LostMessages>();

    public void NoteAdded(DbContext db, ILogger log)
    {
        _log = log;
        _context = db.GetType().Name;
        _count++;
    }

    /// <summary>The messages are saved, or an exception tells the application that they are not.</summary>
    public void Clear() => _count = 0;

    public void ResetState()
    {
        if (_count > 0)
        {
            _log!.LogError(
                "{Context} has ended with {Count} outbox messages that were not saved, so they are never sent. "
                + "Is SaveChangesAsync missing after the last one?", _context, _count);
        }

        Clear();
    }

    public Task ResetStateAsync(CancellationToken cancellationToken = default)
    {
        ResetState();
        return Task.CompletedTask;
    }

    public void Dispose() => ResetState();

    private sealed class Extension : IDbContextOptionsExtension
    {
        public DbContextOptionsExtensionInfo Info => field ??= new Description(this);

        public void ApplyServices(IServiceCollection services) =>
            services.AddScoped<LostMessages>().AddScoped<IResettableService>(context => context.GetRequiredService<LostMessages>());

        public void Validate(IDbContextOptions options)
        {
        }
    }

    private sealed class Description(Extension extension) : DbContextOptionsExtensionInfo(extension)
    {
        public override bool IsDatabaseProvider => false;

        public override string LogFragment => "using an outbox ";

        public override int GetServiceProviderHashCode() => 0;

        public override bool ShouldUseSameServiceProvider(DbContextOptionsExtensionInfo other) => other is Description;

        public override void PopulateDebugInfo(IDictionary<string, string> debugInfo) => debugInfo["ActorCluster:Outbox"] = "1";
    }
}
