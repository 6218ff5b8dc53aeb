using ActorCluster.Client;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>An operator's way from a warning to data that was put aside.</summary>
internal static class Salvage
{
    public static bool Warns(this ServedNode node, string text) =>
        node.Node.Replica.Status().Warnings.Any(warning => warning.Contains(text));

    public static Task WarnsAsync(this ServedNode node, string text) => Eventually.HoldsAsync($"a warning: {text}", () => node.Warns(text));

    public static Task<string> ValueAsync(string key, params string[] options) => ValueInAsync("default", key, options);

    /// <summary>Runs <c>snapshot salvage</c> with the options, restores the backup as a new cluster, and reads a key there.</summary>
    public static async Task<string> ValueInAsync(string space, string key, params string[] options)
    {
        await using var node = new ServedNode("m", ServedNode.Member("m"));
        var file = $"{node.Folder}.backup";
        try
        {
            await MemberCommands.ToolAsync(0, ["snapshot", "salvage", file, .. options]);
            await MemberCommands.ToolAsync(0, "snapshot", "restore", "--resume", file, "--data", node.Folder);
        }
        finally
        {
            File.Delete(file);
        }

        await node.StartAsync();
        await node.Node.WhenServing.WaitAsync(ServedNode.Patience);
        using var client = new ActorClusterClient(node.Client, ServedNode.Patience);
        return $"{(await client.InSpace(space).Keys.GetAsync(key))?.Value}";
    }
}
