using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ActorCluster.Workflows.Tasks;

/// <summary>A host's services, with other options under one name.</summary>
internal sealed class ReplacedOptions<T>(IServiceProvider services, string replaced, T options) : IServiceProvider, IOptionsMonitor<T>
    where T : class
{
    public T CurrentValue => Get(Options.DefaultName);

    public object? GetService(Type serviceType) => serviceType == typeof(IOptionsMonitor<T>) ? this : services.GetService(serviceType);

    public T Get(string? name) =>
        (name ?? Options.DefaultName) == replaced ? options : services.GetRequiredService<IOptionsMonitor<T>>().Get(name);

    public IDisposable? OnChange(Action<T, string?> listener) => null;
}
