namespace ActorCluster.Hosting;

/// <summary>The release whose defaults a service has. Updating the packages does not change them; naming a later release does.</summary>
public enum ReleaseDefaults
{
    /// <summary>The rules of releases up to 0.9. The service still owns its names, and reports how it does.</summary>
    V0_9 = 9,

    /// <summary>The safer rules of release 0.10, which the manual's guide to services lists.</summary>
    V0_10 = 10,

    /// <summary>
    /// Adds the safer rules of release 0.11. They need log format 11: once such a service has started, no node can return to 0.10.
    /// </summary>
    V0_11 = 11,
}
