using System.Text.Json;
using ActorCluster.Client;

namespace ActorCluster.MultiNode.Tests.Archive;

internal static class ArchiveEnd
{
    /// <summary>Waits until an archive with one history can restore all that its cluster has committed so far.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="archive">The location, and any key file, as arguments.</param>
    public static async Task WaitForAsync(IActorCluster cluster, params string[] archive)
    {
        var committed = (await cluster.Members.GetStatusAsync()).Max(member => member.Commit);
        await Eventually.GetAsync($"the archive has entry {committed}", everyMs: 500, ask: async () =>
        {
            var listed = await CommandLine.RunAsync(["archive", "list", .. archive, "--limit", "0", "-o", "json"]);
            return listed.ExitCode == 0 && LastIndexIn(listed.Output) >= committed ? listed : null;
        });
    }

    private static long? LastIndexIn(string list) => JsonElement.Parse(list).GetProperty("histories").EnumerateArray()
        .SelectMany(history => history.GetProperty("ranges").EnumerateArray())
        .Max(range => (long?)range.GetProperty("lastIndex").GetInt64());
}
