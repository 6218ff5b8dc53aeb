using ActorCluster.Tests.Docs;
using Xunit;

namespace ActorCluster.Tests.Packages;

/// <summary>The last release's programs, unchanged, on today's packages. A failure here means that an upgrade breaks users' code.</summary>
[Collection(nameof(PackagesSpec))]
[Long(TimeoutMinutes = 20)]
public sealed class LastReleaseTests(PackedClone packed)
{
    [FactNeeding("git")]
    public async Task The_template_passes_its_test_and_takes_an_order_to_paid()
    {
        var release = await LastRelease.ExtractAsync(packed);

        await PackageReadme.RunServiceAsync(release.TakeTemplate(), $"-p:ActorClusterVersion=[{packed.Version}]");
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
        await PackedClone.RunAsync(cluster.Folder, await packed.InstallToolOnceAsync(), "space", "create", "tenant-acme");
        var examples = Directory.GetDirectories(Path.Combine(release.Root, "src", "examples"), "ActorCluster.*");
        Assert.NotEmpty(examples);

        // The ledger runs with the storefront. The AppHost builds its nodes from the repository's source, so it cannot use packages.
        // Orders is the template's service, which has a test of its own.
        await Assert.AllAsync(examples.Select(folder => folder.Split('.')[^1]).Except(["Ledger", "AppHost", "Orders"]), name => name switch
        {
            "Bank" => RunBankAsync(release),
            "Billing" => RunBillingAsync(release, $"--Endpoints={cluster.Client}"),
            "Greeter" => RunGreeterAsync(release, cluster.Client),
            "Storefront" => RunShopAsync(release, $"--Endpoints={cluster.Client}"),
            "Wallet" => RunWalletAsync(release),
            _ => throw new InvalidOperationException($"Add a run of the example {name} to this test."),
        });
    }

    private static async Task RunBankAsync(LastRelease release) => Assert.Contains(
        "no event is lost or doubled", await PackedClone.RunAsync(release.Root, "dotnet", await release.BuildExampleAsync("Bank")));

    /// <summary>Three subscriptions complete. One card expires after 16 months and one item is sold out, so two are compensated.</summary>
    private static async Task RunBillingAsync(LastRelease release, string endpoints)
    {
        var program = await release.BuildExampleAsync("Billing");
        var folder = Path.GetDirectoryName(program)!;
        await PackedClone.RunAsync(folder, "dotnet", program, "order", "5", endpoints, "--Month=00:00:00.05");
        await using var worker = await BackgroundProgram.StartAsync(
            "Application started", folder, "dotnet", program, "work", endpoints, "--Logging:LogLevel:Microsoft.Hosting=Information");

        var audit = await PackedClone.RunAsync(folder, "dotnet", program, "audit", "5", endpoints);

        Assert.Contains($"{(3 * 24) + 16} charges", audit);
        Assert.Contains("The books add up", audit);
    }

    private static async Task RunGreeterAsync(LastRelease release, string address)
    {
        var connection = $"--ConnectionStrings:ActorCluster=Endpoints={address}";
        await using var greeter = await ReleasedService.StartAsync(release, "Greeter", connection);
        Assert.Equal("Hello ann, you are visitor 1", await greeter.GetAsync("hello/ann"));
        Assert.Equal("Hello bob, you are visitor 2", await greeter.GetAsync("hello/bob"));
    }

    private static async Task RunShopAsync(LastRelease release, string endpoints)
    {
        await using var ledger = await ReleasedService.StartAsync(release, "Ledger", endpoints);
        await using var shop = await ReleasedService.StartAsync(release, "Storefront", endpoints);
        await ledger.PostAsync("acme/accounts/ann/deposits/1?amount=100");
        await ledger.PostAsync("acme/accounts/ann/deposits/1?amount=100");
        await shop.PostAsync("acme/orders/1?customer=ann&total=30", expectedStatus: 202);
        await shop.PostAsync("acme/orders/1?customer=ann&total=31", expectedStatus: 409);
        await shop.PostAsync("acme/orders/2?customer=ann&total=101", expectedStatus: 202);

        await shop.ShowsAsync("acme/sales", """[{"customer":"ann","paid":30,"rejected":1,"open":0}]""");
        Assert.Equal("""[{"id":"ann","balance":70,"spent":30,"declined":1}]""", await ledger.GetAsync("acme/accounts"));
    }

    private static async Task RunWalletAsync(LastRelease release)
    {
        await using var wallet = await ReleasedService.StartAsync(release, "Wallet", ShownProgram.OneNodeOnFreePorts);
        await wallet.PostAsync("accounts/ann/top-ups?id=1&amount=100");
        await wallet.ShowsAsync("accounts/ann", """{"balance":100}""");
        await wallet.PostAsync("accounts/ann/transfers/bob?id=2&amount=30");
        await wallet.PostAsync("accounts/ann/transfers/bob?id=3&amount=71", expectedStatus: 409);
        await wallet.ShowsAsync("accounts/bob", """{"balance":30}""");

        // The bank declines the second payout, so that amount comes back.
        await wallet.PostAsync("accounts/bob/payouts/DE02?id=4&amount=20");
        await wallet.PostAsync("accounts/bob/payouts/XX02?id=5&amount=7");
        await wallet.ShowsAsync("accounts/bob", """{"balance":10}""");
    }
}
