using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using ActorCluster.Offline;
using Xunit;
using Xunit.Sdk;

namespace ActorCluster.Tests.Docs;

/// <summary>
/// Builds a page's application, and replays on free ports the shell commands that follow its creation: from the template, to which the
/// page's files are added, or else from a Program.cs. A page can also run the template from the checkout. A block of responses ends the
/// commands.
/// </summary>
internal sealed partial class ShellReplay(ShownProgram program, HttpClient http)
{
    private readonly Dictionary<string, string> _addresses = [];
    private readonly Dictionary<string, Process> _processes = [];

    public static async Task RunAsync(ManualPage page, ProgramLibraries? libraries = null)
    {
        var files = page.Blocks.Where(block => block.IsFile).ToLookup(block => block.Language);
        var fromTemplate = BlocksUsingTemplate(page);
        var sources = fromTemplate.Count > 0 ? ServiceTemplate.SourcesOf("Service", page.Root) : [];
        foreach (var file in files["csharp"])
        {
            sources[file.Tag] = file.Code;
        }

        var blocks = fromTemplate.Count > 0 ? fromTemplate : [.. page.Blocks.SkipWhile(block => block.Tag != "Program.cs")];
        if (blocks.FindIndex(block => block.Language == "text") is >= 0 and var responses)
        {
            blocks = blocks[..(responses + 1)];
        }

        var script = string.Concat(blocks.Select((block, index) => ScriptOf(block, blocks.ElementAtOrDefault(index + 1))));
        Assert.Contains("\n# ", script, StringComparison.Ordinal);

        await using var program = new ShownProgram(sources.Values, libraries);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = LocalCluster.Patience };
        var replay = new ShellReplay(program, http);
        if (page.Text.Contains("-- init --data", StringComparison.Ordinal))
        {
            NewCluster.PermitIfEmpty(Path.Combine(program.Folder, "data"));
        }

        foreach (var file in files["hocon"])
        {
            await File.WriteAllTextAsync(Path.Combine(program.Folder, file.Tag), replay.OnFreePorts(file.Code));
        }

        foreach (Match command in Command().Matches(replay.OnFreePorts(script)))
        {
            try
            {
                await replay.RunAsync(command.Groups["line"].Value.Split(' '), command.Groups["output"].Value);
            }
            catch (Exception cause) when (cause is XunitException or HttpRequestException or TaskCanceledException)
            {
                throw new XunitException($"{command.Value}\n{cause.Message}\n{program.Output}", cause);
            }
        }
    }

    private static List<CodeBlock> BlocksUsingTemplate(ManualPage page)
    {
        List<CodeBlock> fromCheckout = [.. page.Blocks.SkipWhile(block => !block.Code.Contains(ServiceTemplate.Example))];
        return fromCheckout.Count > 0
            ? fromCheckout
            : [.. page.Blocks.SkipWhile(block => !block.Code.Contains(ServiceTemplate.Command)).Skip(1)];
    }

    /// <summary>A text block after the commands has one response for each. Each becomes a comment below its command.</summary>
    private static string ScriptOf(CodeBlock block, CodeBlock? next)
    {
        if (block.Language != "sh")
        {
            return "";
        }

        if (next?.Language != "text")
        {
            return block.Code;
        }

        Assert.Equal(block.Lines.Length, next.Lines.Length);
        return string.Concat(block.Lines.Zip(next.Lines, (command, response) => $"{command}\n# {response}\n"));
    }

    private async Task RunAsync(string[] words, string expected)
    {
        switch (words)
        {
            case ["dotnet", "build" or "test", ..]:
                break;
            case ["dotnet", "run", .., "--urls", var url]:
                program.Start(["--urls", url, .. ShownProgram.OneNodeOnFreePorts]);
                await Eventually.HoldsAsync("the application starts", () => program.Output.Contains("Application started"));
                if (words.Contains(ServiceTemplate.Example))
                {
                    await OpenPrintedDashboardAsync();
                }

                break;
            case ["start_node", var node, var url]:
                _processes[node] = program.Start([$"--ActorCluster:Node={node}", "--urls", url]);
                break;
            case ["kill_node", var node]:
                _processes[node].Kill();
                await _processes[node].WaitForExitAsync();
                break;
            case ["get", _]:
                Assert.Equal(expected, await http.GetStringAsync(words[1]));
                break;
            case ["get", _, .., "--retry-all-errors" or "repeat"] or ["curl", _, "-w", @"'\n'"]:
                await Eventually.HoldsAsync("the response is as shown", async () => await GetOrErrorAsync(words[1]) == expected);
                break;
            case ["post", var url]:
                Assert.Equal(expected, await PostAsync(url, ""));
                break;
            case ["post", var url, var body]:
                Assert.Equal(expected, await PostAsync(url, body.Trim('\'')));
                break;
            case ["echo", var body, "|", "curl", var url, "--json", "'@-'", "-w", @"'\n'"]:
                Assert.Equal(expected, await PostAsync(url, body.Trim('\'')));
                break;
            default:
                throw new XunitException("This kind of command cannot be replayed.");
        }
    }

    private async Task OpenPrintedDashboardAsync()
    {
        Assert.Matches(DashboardLink(), program.Output);
        var link = DashboardLink().Match(program.Output).Groups["url"].Value;
        Assert.Contains("<html", await http.GetStringAsync(link), StringComparison.Ordinal);
    }

    private async Task<string> GetOrErrorAsync(string url)
    {
        try
        {
            return await http.GetStringAsync(url);
        }
        catch (HttpRequestException error)
        {
            return error.Message;
        }
    }

    /// <summary>Returns the body, or the status of a failure that has none.</summary>
    private async Task<string> PostAsync(string url, string json)
    {
        using var response = await http.PostAsync(url, new StringContent(json, Encoding.UTF8, "application/json"));
        var body = await response.Content.ReadAsStringAsync();
        return body == "" && !response.IsSuccessStatusCode ? $"{response.StatusCode}" : body;
    }

    private string OnFreePorts(string text) => Address().Replace(text, shown =>
        _addresses.GetValueOrDefault(shown.Value) ?? (_addresses[shown.Value] = $"127.0.0.1:{LocalCluster.FreePorts(1)[0]}"));

    [GeneratedRegex(@"^(?<line>.+)(\n# (?<output>.*))?", RegexOptions.Multiline)]
    private static partial Regex Command();

    [GeneratedRegex(@"127\.0\.0\.1:\d+")]
    private static partial Regex Address();

    [GeneratedRegex(@"The dashboard is at (?<url>\S+)")]
    private static partial Regex DashboardLink();
}
