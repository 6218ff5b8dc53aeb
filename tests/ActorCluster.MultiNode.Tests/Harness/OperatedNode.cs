using System.Diagnostics;
using System.Text.Json;

namespace ActorCluster.MultiNode.Tests.Harness;

/// <summary>An operator's ways to a node: HTTP and the command line.</summary>
internal static class OperatedNode
{
    private static readonly HttpClient Http = new();

    public static Task<string> GetAsync(this ServedNode node, string path) => Http.GetStringAsync($"http://{node.Http}{path}");

    public static async Task<string> PostAsync(this ServedNode node, string path, string body = "")
    {
        using var response = await Http.PostAsync($"http://{node.Http}{path}", new StringContent(body));
        return await response.Content.ReadAsStringAsync();
    }

    public static async Task<string> ConcernsAsync(this ServedNode node) => string.Join(
        '\n',
        JsonElement.Parse(await node.GetAsync("/ui/api/overview")).GetProperty("concerns").EnumerateArray()
            .Select(concern => concern.GetProperty("text")));

    public static Task ShowsAsync(this ServedNode node, string concern) =>
        Eventually.HoldsAsync(concern, async () => (await node.ConcernsAsync()).Contains(concern));

    public static Task<ToolResult> RunAsync(this ServedNode node, params string[] arguments) =>
        CommandLine.RunAsync([.. arguments, "--endpoints", node.Client]);

    /// <summary>Reads on until a line has the text; false if the output ends first.</summary>
    public static async Task<bool> PrintsAsync(this Process process, string text)
    {
        using var patience = new CancellationTokenSource(ServedNode.Patience);
        while (await process.StandardOutput.ReadLineAsync(patience.Token) is { } line)
        {
            if (line.Contains(text))
            {
                return true;
            }
        }

        return false;
    }
}
