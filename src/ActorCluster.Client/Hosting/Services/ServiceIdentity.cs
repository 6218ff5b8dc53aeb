using System.Security.Cryptography;
using ActorCluster.Client.Legacy.Values;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Client.Hosting.Services;

/// <summary>The service of a host, and the ID of this one run.</summary>
internal sealed record ServiceIdentity(string Name, ActorClusterServiceOptions Options)
{
    private const int MaxMachineNameLength = 64;

    public string Instance { get; } = string.Concat(
        new string([.. Environment.MachineName.Where(ActorClusterServiceOptions.IsNameCharacter).Take(MaxMachineNameLength)]),
        "-",
        RandomNumberGenerator.GetHexString(8, lowercase: true));

    /// <summary>The rules under which its workflows begin. Tests set others, to record histories as release 0.11 could.</summary>
    public EarlierDefaults Defaults { get; init; } = EarlierDefaults.Current;

    /// <summary>This service, and then those from which it takes over all names, as after a rename.</summary>
    public IEnumerable<string> Lineage =>
        Options.Agreements.Where(each => each is { IsTakeover: true, Names: [] }).Select(each => each.Service).Prepend(Name);

    public long SilenceTimeoutMs => (long)Options.SilenceTimeout.TotalMilliseconds;

    /// <summary>Call it in the constructor of a hosted service, so that the start fails before anything runs.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="work">What needs the name, such as "handlers".</param>
    /// <exception cref="InvalidOperationException">The host names no service.</exception>
    public static ServiceIdentity Require(IServiceProvider services, string work) =>
        services.GetService<ServiceIdentity>() ?? throw new InvalidOperationException(
            $"a host that runs {work} must name its service. Add this line, with a name of your own that all of its instances share: "
            + "builder.Services.AddActorClusterService(\"my-service\");");
}
