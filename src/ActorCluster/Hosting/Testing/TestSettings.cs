using ActorCluster.Backups;
using ActorCluster.Hocon;
using ActorCluster.Settings;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace ActorCluster.Hosting.Testing;

/// <summary>Confines a node to a temporary folder, even if the application's settings name its production cluster.</summary>
internal sealed class TestSettings : IDisposable
{
    private const string Root = "actorcluster";

    private static readonly string[] OfDeployment =
        ["members", "join", "listen-host", "data-directory", "journal", "read-model-store", "tls"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-test-");

    /// <summary>Keeps the settings of the features, and drops those of the deployment and of Akka.NET.</summary>
    public Config Confine(Config application)
    {
        var confined = ConfigurationFactory.ParseString($"""
            {Root}.data-directory = {HoconWriter.Quote(_folder.FullName)}
            akka.remote.dot-netty.tcp.transport-class = "{typeof(NoNetworkTransport).FullName}, ActorCluster"
            """);
        Dictionary<string, HoconValue> given = application.HasPath(Root) ? application.GetValue(Root).GetObject().Items : [];
        var kept = confined.GetValue(Root).GetObject().Items;
        foreach (var (key, value) in given.Where(setting => !OfDeployment.Contains(setting.Key)))
        {
            kept[key] = value;
        }

        // The empty test node would end production, and take its place.
        if (application.HasPath($"{Root}.archive.{ArchiveSettings.RestoreKey}"))
        {
            kept.Remove("archive");
        }

        return confined.WithFallback(ConfigurationFactory.ParseString($"{Root}.workflows.replay-every-turn = on"));
    }

    /// <summary>Makes the node found its cluster with a backup. Call it before the node starts.</summary>
    public async Task BeginWithAsync(byte[] backup)
    {
        var saved = Path.Combine(_folder.FullName, "saved.backup");
        await File.WriteAllBytesAsync(saved, backup);
        await RestoreFolder.WriteAsync(_folder.FullName, RestoredCluster.Of(new BackupFile(saved).Blocks(), isPaused: false));
    }

    public void Dispose() => DiskNames.DeleteFolder(_folder.FullName);
}
