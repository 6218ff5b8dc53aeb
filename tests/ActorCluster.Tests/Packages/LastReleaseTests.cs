using ActorCluster.Tests.Docs;
using Xunit;

namespace ActorCluster.Tests.Packages;

/// <summary>The last release's programs, unchanged, on today's packages. A failure here means that an upgrade breaks users' code.</summary>
[Collection(nameof(PackagesSpec))]
[Long]
public sealed class LastReleaseTests(PackedClone packed)
{
    [FactNeeding("git")]
    public async Task The_template_passes_its_test_and_takes_an_order_to_paid()
    {
        var release = await LastRelease.ExtractAsync(packed);

        await PackageReadme.RunServiceAsync(release.TakeTemplate(), release.TodaysPackages);
    }

    [FactNeeding("git")]
    public async Task The_subscription_example_passes_its_test()
    {
        var release = await LastRelease.ExtractAsync(packed);

        var output = await PackedClone.RunAsync(release.TakeBillingTests(), "dotnet", "test");

        Assert.Matches(@"Failed: +0, Passed: +1,", output);
    }

    [FactNeeding("git")]
    public async Task The_manuals_programs_do_what_their_pages_show()
    {
        var release = await LastRelease.ExtractAsync(packed);
        var libraries = await release.BuildManualLibrariesAsync();
        var pages = ManualPage.AllIn(release.Root);
        Assert.Contains(pages, page => page.HasApplication);
        Assert.Contains(pages, page => page.HasFragments);

        await Assert.AllAsync(pages, async page =>
        {
            if (page.HasApplication || page.Name == "README.md")
            {
                await ShellReplay.RunAsync(page, libraries);
            }

            if (page.HasFragments)
            {
                await FragmentHost.RunAsync(page, libraries);
            }
        });
    }

    [FactNeeding("git")]
    public async Task The_manuals_AppHosts_run()
    {
        var release = await LastRelease.ExtractAsync(packed);

        await new PackageReadme("ActorCluster.Aspire", new("src/ActorCluster.Aspire/README.md") { Root = release.Root }).RunAsync(packed);
    }

    [FactNeeding("git")]
    public async Task Each_example_runs()
    {
        var release = await LastRelease.ExtractAsync(packed);
        var cluster = await PackageReadme.StartClusterAsync(packed);
        await using var up = cluster.Up;
        var examples = Directory.GetDirectories(Path.Combine(release.Root, "src", "examples"), "ActorCluster.*");
        Assert.NotEmpty(examples);

        // The AppHost builds its nodes from the repository's source, so it cannot use packages. Orders is the template's service, and
        // WorkInFlightTests runs Billing.
        await Assert.AllAsync(examples.Select(folder => folder.Split('.')[^1]).Except(["AppHost", "Orders", "Billing"]), name => name switch
        {
            "Bank" => RunBankAsync(release),
            "Greeter" => RunGreeterAsync(release, cluster.Client),
            "Warehouse" => RunWarehouseAsync(release, cluster.Client),
            _ => throw new InvalidOperationException($"Add a run of the example {name} to this test."),
        });
    }

    private static async Task RunBankAsync(LastRelease release) => Assert.Contains(
        "no event is lost or doubled", await PackedClone.RunAsync(release.Root, "dotnet", await release.BuildExampleAsync("Bank")));

    private static async Task RunGreeterAsync(LastRelease release, string address)
    {
        var connection = $"--ConnectionStrings:ActorCluster=Endpoints={address}";
        await using var greeter = await ReleasedService.StartAsync(release, "Greeter", connection);
        Assert.Equal("Hello ann, you are visitor 1", await greeter.GetAsync("hello/ann"));
        Assert.Equal("Hello bob, you are visitor 2", await greeter.GetAsync("hello/bob"));
    }

    private static async Task RunWarehouseAsync(LastRelease release, string address)
    {
        var output = await PackedClone.RunAsync(release.Root, "dotnet", await release.BuildExampleAsync("Warehouse"), address);
        Assert.Matches(@"sold ([1-9]\d*), shipped \1\b", output);
    }
}
