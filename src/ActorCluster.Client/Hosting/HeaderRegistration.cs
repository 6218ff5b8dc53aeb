using ActorCluster.Client.Topics;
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
            headers.Register(set => each.Add(host, set), each.PassOn);
        }

        return headers;
    }
}
