using Xunit;

namespace ActorCluster.Tests.Docs;

/// <summary>The manual's C# compiles without warnings and prints what its page shows. internals/documentation.md has the rules.</summary>
public sealed class ExamplesTests
{
    private static readonly ManualPage Readme = new("README.md");

    public static TheoryData<string> PagesWithApplications => PagesWith(page => page.HasApplication);

    public static TheoryData<string> PagesWithFragments => PagesWith(page => page.HasFragments);

    [Fact]
    public Task The_readme_example_runs_as_pasted() => ShellReplay.RunAsync(Readme);

    [Theory]
    [Long]
    [MemberData(nameof(PagesWithApplications))]
    public Task An_application_responds_as_its_page_shows(string page) => ShellReplay.RunAsync(new ManualPage(page));

    [Theory]
    [Long]
    [MemberData(nameof(PagesWithFragments))]
    public Task Fragments_print_what_their_page_shows(string page) => FragmentHost.RunAsync(new ManualPage(page));

    private static TheoryData<string> PagesWith(Func<ManualPage, bool> matches) =>
        [.. ManualPage.All.Except([Readme]).Where(matches).Select(page => page.Name)];
}
