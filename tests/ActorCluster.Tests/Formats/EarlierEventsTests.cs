using System.IO.Compression;
using System.Text.RegularExpressions;
using ActorCluster.Core.Events;
using ActorCluster.Hosting;
using Xunit;

namespace ActorCluster.Tests.Formats;

/// <summary>Event files and shared groups that earlier releases have written: see README.md.</summary>
public sealed partial class EarlierEventsTests
{
    [Theory]
    [InlineData("3")]
    [InlineData("5")]
    [InlineData("7")]
    [InlineData("7", true)]
    public async Task Topics_and_groups_of_an_earlier_release_are_there_and_go_on(string format, bool fromBackup = false)
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        ZipFile.ExtractToDirectory(Path.Combine(AppContext.BaseDirectory, "Formats", format, "events.zip"), folder);
        if (fromBackup)
        {
            Directory.Delete(Path.Combine(folder, "n1"), recursive: true);
            File.Move(Path.Combine(folder, "events.backup"), Path.Combine(folder, "restore.backup"));
        }

        await using var cluster = await LocalCluster.OpenAsync(folder, [new("n1")], "");
        var node = cluster.Nodes[0];
        await using var listener = await ClientListener.StartAsync(node);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.DefaultRequestHeaders.Accept.ParseAdd("application/json");
        foreach (var recorded in File.ReadLines(Path.Combine(folder, "answers")).Select(line => line.Split(' ', 2)))
        {
            var answer = await http.GetStringAsync($"http://{node.Settings.Self.Http}/v1/topics/{recorded[0]}");
            Assert.StartsWith(LaterField().Replace(recorded[1], ""), LaterField().Replace(answer, ""));
        }

        foreach (var topic in new[] { "snapshot", "log" })
        {
            Assert.Equal(1, await node.Api.Topics.RedriveAsync(topic, "g"));
            var received = await node.Topics.Calls.ReceiveAsync(new ReceiveEvents(topic, "g", "m", 10), TimeSpan.Zero, default);
            Assert.Equal(["a2", "a3", "c5"], received.Events.Select(each => each.Event.MessageId));
            if (format == "7")
            {
                // That release wrote the key of a command whose message ID it knew with other data.
                using var client = new ActorCluster.Client.ActorClusterClient($"{node.Settings.Self.Client}");
                Assert.Equal("2", $"{(await client.Keys.GetAsync(topic))?.Value}");
            }
        }
    }

    /// <summary>The fields of a group that those releases did not show.</summary>
    [GeneratedRegex(",\"failing\":[{][^}]*[}]|,\"(blockedKeys|waiting)\":[0-9]+")]
    private static partial Regex LaterField();
}
