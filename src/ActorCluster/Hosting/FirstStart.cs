using ActorCluster.Backups;
using ActorCluster.Offline;
using ActorCluster.Settings;
using Akka.Configuration;

namespace ActorCluster.Hosting;

/// <summary>What a node's host says about a start with an empty folder.</summary>
internal sealed record FirstStart
{
    private const string Key = "actorcluster.data-directory";

    /// <summary>False for <c>actorcluster node</c>, which always waits for an operator.</summary>
    public bool IsEmbedded { get; init; } = true;

    public bool IsDevelopment { get; init; }

    /// <summary>Whether the host has made a relative data directory absolute.</summary>
    public bool WasRelative { get; init; }

    /// <inheritdoc cref="Archive.Succession.AutomaticRestore.Approve"/>
    public Action<IReadOnlyDictionary<string, string>>? Approve { get; init; }

    /// <summary>Ends a restore from the archive, unless the node has taken over already.</summary>
    public CancellationToken Cancellation { get; init; }

    public static bool IsRelative(Config config) => !config.HasPath(Key) || !Path.IsPathFullyQualified(config.GetString(Key) ?? "");

    /// <summary>
    /// Lets an embedded cluster of one create itself where an empty folder is unlikely to be a mistake. Call it before the node's folder is
    /// made.
    /// </summary>
    /// <exception cref="SettingsException">Such a node has no data, and may not create a cluster.</exception>
    public NodeSettings Decide(NodeSettings settings, Config config)
    {
        var isAlone = settings is { Members.Count: 1, Join.Count: 0 };
        if (!IsEmbedded || !isAlone || NewCluster.HasData(settings.DataDirectory) || CreationPermit.Of(settings).IsGranted)
        {
            return settings;
        }

        if (settings.Archive is { RestoresWhenEmpty: true })
        {
            // Each deployment begins in an empty folder, so only the archive can tell a first one.
            return settings with { CreatesCluster = IsDevelopment };
        }

        var directory = Path.GetDirectoryName(settings.DataDirectory)!;
        if (NewCluster.FindObstacle(directory) is { } obstacle)
        {
            throw Refusal(settings, $"{obstacle}. Name that member in ActorCluster:Node, or choose another folder");
        }

        if (IsDevelopment || (!WasRelative && !IsRelative(config) && Directory.Exists(directory)))
        {
            return settings with { CreatesCluster = true };
        }

        const string Advice = "if the data is elsewhere, mount its disk or correct the path. To create a new, empty cluster, make a "
            + "folder, and set ActorCluster:DataDirectory to its absolute path. On a developer's machine, set "
            + "DOTNET_ENVIRONMENT=Development";
        throw Refusal(settings, Advice);
    }

    private static SettingsException Refusal(NodeSettings settings, string advice) =>
        new([new SettingsError(Key, Path.GetDirectoryName(settings.DataDirectory), $"has no data of the node {settings.Name}: {advice}")]);
}
