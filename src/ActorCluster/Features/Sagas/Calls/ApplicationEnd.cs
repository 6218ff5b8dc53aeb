using Akka.Actor.Setup;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Sagas;

/// <summary>
/// Recognizes C# steps that fail only because their application ends. Its node ends last, and would record such failures as attempts.
/// </summary>
internal sealed class ApplicationEnd(IServiceProvider services) : Setup
{
    private readonly IServiceScopeFactory _scopes = services.GetRequiredService<IServiceScopeFactory>();
    private readonly CancellationToken _stopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;

    public bool Explains(Exception cause) => (cause is OperationCanceledException && _stopping.IsCancellationRequested) || IsDisposed();

    /// <summary>A host that is disposed of without a stop tells nobody.</summary>
    private bool IsDisposed()
    {
        try
        {
            _scopes.CreateScope().Dispose();
            return false;
        }
        catch (ObjectDisposedException)
        {
            return true;
        }
    }
}
