namespace ActorCluster.Core.Spaces;

/// <summary>Judges how a log's voters are spread over failure domains.</summary>
internal static class Zones
{
    /// <summary>The zone of more than half of several voters; null if there is none. An empty zone is unknown.</summary>
    public static string? OfMajority(IReadOnlyList<string> zones) =>
        zones.Count < 2 ? null : zones.FirstOrDefault(zone => zone != "" && 2 * zones.Count(zone.Equals) > zones.Count);
}
