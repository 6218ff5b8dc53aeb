using ActorCluster.Client.Topics.Publishing;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Client.Hosting;

/// <summary>One call of <c>AddEventHeaders</c> in a host.</summary>
internal sealed record HeaderRegistration(Action<IServiceProvider, IDictionary<string, string?>> Add, string[] PassOn)
{
    /// <returns><paramref name="headers"/>, with all of the host's registrations.</returns>
    public static EventHeaders Fill(EventHeaders headers, IServiceProvider host)
    {
        foreach (var each in host.GetServices<HeaderRegistration>())
        {
            var scopes = host.GetRequiredService<IServiceScopeFactory>();
            headers.Register(set => each.Run(scopes, set), each.PassOn);
        }

        return headers;
    }

    /// <summary>The root provider would keep a scoped service, such as the current user, for all later calls.</summary>
    private void Run(IServiceScopeFactory scopes, IDictionary<string, string?> headers)
    {
        using var scope = scopes.CreateScope();
        Add(scope.ServiceProvider, headers);
    }
}
