using System.Diagnostics;
using System.Text.Json;
using Aspire.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Aspire;

internal sealed record MemberAddresses(string Name, string Client, string Http, string Remoting);

/// <summary>The settings files and the data directory of a cluster's nodes.</summary>
internal sealed class ClusterFiles(ActorClusterResource cluster, RunFolder run)
{
    private static readonly Lock Claiming = new();
    private static readonly TimeSpan EarlierNodeTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    public string DataDirectory => cluster.DataDirectory ?? Path.Combine(run.Path, cluster.Name);

    public string SettingsOf(string member) => Path.Combine(run.Path, $"{cluster.Name}.{member}.conf");

    /// <summary>Lists all members at this run's ports. Members with data from an earlier run find each other through this list.</summary>
    public void WriteSettings(string member, IEnumerable<MemberAddresses> members) => File.WriteAllLines(SettingsOf(member),
    [
        cluster.SettingsFile is { } file ? $"include required(file({JsonSerializer.Serialize(file)}))" : "",
        "actorcluster.members {",
        .. from each in members
           select $$"""  {{each.Name}} { client = "{{each.Client}}", http = "{{each.Http}}", remoting = "{{each.Remoting}}" }""",
        "}",
    ]);

    /// <summary>
    /// Lets the first run create the cluster, and records the number of nodes. With another number, the nodes would wait forever for a
    /// majority of the old members.
    /// </summary>
    public void ClaimDataDirectory()
    {
        var (record, count) = (Path.Combine(DataDirectory, "node-count"), $"{cluster.Nodes.Count}");
        lock (Claiming)
        {
            if (!File.Exists(record))
            {
                Directory.CreateDirectory(DataDirectory);

                // This is the file of "actorcluster init". The record comes second, so an interrupted first run is repeated.
                File.WriteAllBytes(Path.Combine(DataDirectory, "new-cluster"), []);
                File.WriteAllText(record, count);
            }
            else if (File.ReadAllText(record).Trim() is var earlier && earlier != count)
            {
                throw new DistributedApplicationException(
                    $"{DataDirectory} has the data of a cluster with nodes: {earlier}, but '{cluster.Name}' has nodes: {count}. "
                    + "Restore the number, or delete the folder.");
            }
        }
    }

    /// <summary>The nodes of a killed AppHost stop some seconds later, and hold their folders until then.</summary>
    public async Task WaitForEarlierNodeAsync(string member, ILogger log, CancellationToken cancellation)
    {
        var (file, started) = (Path.Combine(DataDirectory, member, "node.lock"), Stopwatch.GetTimestamp());
        for (var isFirstTry = true; File.Exists(file); isFirstTry = false)
        {
            try
            {
                await File.Open(file, FileMode.Open, FileAccess.Write, FileShare.None).DisposeAsync();
                return;
            }
            catch (IOException) when (Stopwatch.GetElapsedTime(started) < EarlierNodeTimeout)
            {
                if (isFirstTry)
                {
                    log.LogInformation("Waiting for another process to release {File}", file);
                }

                await Task.Delay(PollInterval, cancellation);
            }
        }
    }
}
