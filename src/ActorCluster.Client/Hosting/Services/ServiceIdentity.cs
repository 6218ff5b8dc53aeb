using System.Security.Cryptography;
using ActorCluster.Hosting;

namespace ActorCluster.Client.Hosting.Services;

/// <summary>The service of a host, and the ID of this one run.</summary>
internal sealed record ServiceIdentity(string Name, NewDefaults Defaults, ActorClusterServiceOptions Options)
{
    private const int MaxMachineNameLength = 64;

    public string Instance { get; } = string.Concat(
        new string([.. Environment.MachineName.Where(ActorClusterServiceOptions.IsNameCharacter).Take(MaxMachineNameLength)]),
        "-",
        RandomNumberGenerator.GetHexString(8, lowercase: true));

    /// <summary>This service, and then those from which it takes over all names, as after a rename.</summary>
    public IEnumerable<string> Lineage =>
        Options.Agreements.Where(each => each is { IsTakeover: true, Names: [] }).Select(each => each.Service).Prepend(Name);

    /// <summary>0 if the instance keeps its work however long it is silent.</summary>
    public long SilenceTimeoutMs => Defaults.ExpiresSilence ? (long)Options.SilenceTimeout.TotalMilliseconds : 0;
}
