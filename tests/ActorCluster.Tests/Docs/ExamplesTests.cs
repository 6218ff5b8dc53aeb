using Xunit;

namespace ActorCluster.Tests.Docs;

/// <summary>The manual's C# compiles without warnings and prints what its page shows. internals/documentation.md has the rules.</summary>
public sealed class ExamplesTests
{
    private static readonly ManualPage Readme = new("README.md");

    public static TheoryData<string> PagesWithApplications => PagesWith(block => block.IsFile);

    public static TheoryData<string> PagesWithFragments => PagesWith(block => !block.IsFile);

    [Fact]
    public Task The_readme_example_runs_as_pasted() => ShellReplay.RunAsync(Readme);

    [Theory]
    [Long]
    [MemberData(nameof(PagesWithApplications))]
    public Task An_application_responds_as_its_page_shows(string page) => ShellReplay.RunAsync(new ManualPage(page));

    [Theory]
    [Long]
    [MemberData(nameof(PagesWithFragments))]
    public async Task Fragments_print_what_their_page_shows(string page)
    {
        var blocks = new ManualPage(page).Blocks;
        var fragments = blocks.Where(block => block is { Language: "csharp", IsFile: false }).ToList();
        await using var program = new ShownProgram([FragmentHost.Around(fragments)]);
        if (fragments.All(FragmentHost.IsCompileOnly))
        {
            return;
        }

        var process = program.Start(ShownProgram.OneNodeOnFreePorts);
        await process.WaitForExitAsync().WaitAsync(LocalCluster.Patience);
        Assert.True(process.ExitCode == 0, program.Output);
        foreach (var (_, shown) in blocks.Zip(blocks.Skip(1)).Where(pair => pair is ({ Language: "csharp" }, { Language: "text" })))
        {
            Assert.True(program.Output.Contains(shown.Code, StringComparison.Ordinal), $"Shown:\n{shown.Code}Printed:\n{program.Output}");
        }
    }

    /// <summary>An AppHost needs Aspire's SDK, so <see cref="Packages.PackagesSpec"/> builds those pages.</summary>
    private static TheoryData<string> PagesWith(Func<CodeBlock, bool> matches) =>
    [
        .. from page in ManualPage.All.Except([Readme])
           where !page.HasAppHost && page.Blocks.Any(block => block.Language == "csharp" && matches(block))
           select page.Name,
    ];
}
