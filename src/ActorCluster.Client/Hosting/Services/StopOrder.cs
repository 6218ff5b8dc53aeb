using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace ActorCluster.Client.Hosting.Services;

/// <summary>
/// Refuses a host that would not stop its web server first, as <see cref="ShutdownSequence"/> assumes. It finds the generic host and
/// ASP.NET Core by their names, because this package references neither.
/// </summary>
/// <param name="registrations">The host's registrations. It stops its hosted services in the opposite order.</param>
internal sealed class StopOrder(IServiceCollection registrations)
{
    private const string HostOptions = "Microsoft.Extensions.Hosting.HostOptions, Microsoft.Extensions.Hosting";
    private const string Concurrently = "ServicesStopConcurrently";
    private const string WebHosting = "Microsoft.AspNetCore.Hosting";
    private const string Harm = "so handlers, the worker and tables would stop while requests still need them";

    /// <summary>For tests, because <c>WebApplicationFactory</c> adds a test's registrations after the web server.</summary>
    public static void AllowLateWork(IServiceCollection services) => services.AddSingleton<LateWork>();

    /// <exception cref="InvalidOperationException">The host would stop our services before its requests have ended.</exception>
    public void Validate(IServiceProvider services)
    {
        if (StopsConcurrently(services))
        {
            throw new InvalidOperationException($"HostOptions.{Concurrently} is set, {Harm}. Remove that setting");
        }

        var afterWebServer = registrations.SkipWhile(each => !IsWebServer(each));
        if (afterWebServer.Any(each => each.ServiceType == typeof(IHostedWork)) && services.GetService<LateWork>() is null)
        {
            throw new InvalidOperationException(
                $"the web server is registered before ActorCluster's services, {Harm}. Call ConfigureWebHost or ConfigureWebHostDefaults "
                + "after the ConfigureServices that adds them, or use WebApplication.CreateBuilder");
        }
    }

    private static bool IsWebServer(ServiceDescriptor service) => service.ServiceType == typeof(IHostedService) && !service.IsKeyedService
        && service.ImplementationType?.Assembly.GetName().Name == WebHosting;

    private static bool StopsConcurrently(IServiceProvider services)
    {
#pragma warning disable RS0030 // The class and its property are public. A reference would add two dozen packages to each client.
        var type = Type.GetType(HostOptions);
#pragma warning restore RS0030
        return type is not null && services.GetService(typeof(IOptions<>).MakeGenericType(type)) is IOptions<object> options
            && type.GetProperty(Concurrently)?.GetValue(options.Value) is true;
    }

    private sealed class LateWork;
}
