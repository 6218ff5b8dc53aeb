using System.CommandLine;
using System.Security.Cryptography;
using ActorCluster.MultiNode.Tests.Harness;

namespace ActorCluster.Benchmarks.Archive;

/// <summary><c>archive</c>: the cost of an encrypted archive, and the time of a restore.</summary>
internal static class ArchiveCommand
{
    private const string Folder = "folder";

    private static readonly Option<string> Store =
        new("--store") { Description = "An installed server, or a folder", DefaultValueFactory = _ => ObjectServer.SeaweedFs };
    private static readonly Option<string?> Only = new("--only") { Description = "One part. A folder has no requests to count" };
    private static readonly Option<int> Rounds = new("--rounds") { Description = "Pairs of turns", DefaultValueFactory = _ => 3 };
    private static readonly Option<int> Megabytes = new("--megabytes") { Description = "To restore", DefaultValueFactory = _ => 200 };

    public static Command Create()
    {
        Store.AcceptOnlyFromAmong(ObjectServer.SeaweedFs, ObjectServer.Azurite, Folder);
        Only.AcceptOnlyFromAmong("rates", "requests", "restore");
        var command = new Command("archive", "Measures the cost of archiving, and a restore") { Store, Only, Rounds, Megabytes };
        command.SetAction(async (parsed, _) =>
        {
            var folder = Directory.CreateTempSubdirectory("actorcluster-archive-");
            try
            {
                await RunAsync(parsed, folder.FullName);
            }
            finally
            {
                folder.Delete(recursive: true);
            }
        });
        return command;
    }

    private static async Task RunAsync(ParseResult parsed, string folder)
    {
        await using var server = parsed.GetValue(Store) == Folder ? null : await ObjectServer.StartAsync(parsed.GetValue(Store)!);
        var keyFile = Path.Combine(folder, "key");
        await File.WriteAllTextAsync(keyFile, Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        if (parsed.GetValue(Only) is null or "rates")
        {
            await new ArchiveMeasurements(LocationOf("rates"), keyFile).CompareRatesAsync(parsed.GetValue(Rounds));
        }

        if (parsed.GetValue(Only) is null or "requests" && server is not null)
        {
            using var counter = new RequestCounter(new Uri(server.Endpoint).Port);
            var relayed = LocationOf("requests").Replace(server.Endpoint, counter.Endpoint, StringComparison.Ordinal);
            await new ArchiveMeasurements(relayed, keyFile).CountRequestsAsync(counter);
        }

        if (parsed.GetValue(Only) is null or "restore")
        {
            var data = Path.Combine(folder, "data");
            await new ArchiveMeasurements(LocationOf("restore"), keyFile).TimeRestoreAsync(parsed.GetValue(Megabytes), data);
        }

        string LocationOf(string part) => server?.LocationOf($"{ObjectServer.Bucket}/{part}") ?? Path.Combine(folder, part);
    }
}
