using System.Text.Json.Nodes;
using ActorCluster.Server.Cli;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Docs;

/// <summary>The generated pages match the code. With UPDATE_DOCS=1, these tests rewrite them.</summary>
public sealed class ReferencePagesTests
{
    private const string Marker = "<!-- Generated below this line. See src/docs/internals/documentation.md. -->\n";

    [Fact]
    public void The_page_of_commands_is_current() => Check("commands.md", CommandReference.Of(CommandTree.Create()));

    [Fact]
    public void The_page_of_settings_is_current() =>
        Check("settings.md", SettingsReference.Of(File.ReadLines(Manual.PathOf("../../hocon/reference.conf"))));

    [Fact]
    public async Task The_pages_of_routes_and_metrics_are_current()
    {
        await using var served = await ServedNode.AloneAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Check("routes.md", NodeReference.Routes(JsonNode.Parse(await http.GetStringAsync($"http://{served.Http}/v1/openapi.json"))!));
        Check("metrics.md", NodeReference.Metrics(served.Node.Replica.Metrics.Definitions));
    }

    private static void Check(string name, IEnumerable<string> paragraphs)
    {
        var file = Manual.PathOf($"reference/{name}");
        var page = File.ReadAllText(file).ReplaceLineEndings("\n");
        var expected = $"{page.Split(Marker)[0]}{Marker}\n{string.Join("\n\n", paragraphs.Where(each => each.Length > 0))}\n";
        if (Environment.GetEnvironmentVariable("UPDATE_DOCS") == "1")
        {
            File.WriteAllText(file, expected);
            return;
        }

        Assert.True(page == expected, $"""
            {name} is out of date. Run: dotnet test tests/ActorCluster.MultiNode.Tests --filter ReferencePagesTests -e UPDATE_DOCS=1
            {string.Join('\n', expected.Split('\n').Except(page.Split('\n')).Take(10))}
            """);
    }
}
