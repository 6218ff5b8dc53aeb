using Xunit;

namespace ActorCluster.Benchmarks.Upgrade;

/// <summary>
/// The previous release's template, with its embedded node and an archive, is updated to this build's packages and rolled back. That
/// happens on one disk, through the archive as on an ephemeral disk, and through a backup. Payments are in flight at each change.
/// The updated build holds the log format.
/// </summary>
internal sealed class EmbeddedRoundTrip(string program, TemplateBuilds builds)
{
    private const int OrdersPerStep = 60;

    private readonly string _bank = builds.NewFolder("embedded-bank");
    private readonly string _archive = builds.NewFolder("archive");
    private readonly string _backup = Path.Combine(builds.NewFolder("backups"), "updated.backup");

    private ShopLoad Shop => field ??= new(_bank);

    public static async Task RunAsync(string program, TemplateBuilds builds)
    {
        var trip = new EmbeddedRoundTrip(program, builds);
        await using var rolledBack = await trip.OnOneDiskAsync();
        await trip.ThroughArchiveAsync(rolledBack);
        await trip.ThroughBackupAsync();
    }

    private async Task<TemplateInstance> OnOneDiskAsync()
    {
        var disk = builds.NewFolder("disk");
        await using (var released = await StartAsync(builds.Released, disk))
        {
            await EndUnderLoadAsync(released, released.KillAsync);
        }

        await using (var updated = await StartAsync(builds.Updated, disk))
        {
            await EndUnderLoadAsync(updated, updated.StopAsync);
        }

        await using (var updated = await StartAsync(builds.Updated, disk))
        {
            await TemplateBuilds.RunAsync(disk, program, "snapshot", "save", _backup, "--endpoints", updated.Endpoints);
            await EndUnderLoadAsync(updated, updated.KillAsync);
        }

        var rolledBack = await StartAsync(builds.Released, disk);
        await JudgeAsync("on one disk", rolledBack);
        return rolledBack;
    }

    /// <summary>Each successor starts on an empty disk while its predecessor takes orders.</summary>
    private async Task ThroughArchiveAsync(TemplateInstance first)
    {
        Shop.Start(first);
        await using var updated = await StartAsync(builds.Updated, builds.NewFolder("second-disk"));
        await Shop.StopAsync();
        await first.KillAsync();
        Shop.Start(updated);
        await Shop.WhenPlacedAsync(OrdersPerStep);
        await using var rolledBack = await StartAsync(builds.Released, builds.NewFolder("third-disk"));
        await Shop.StopAsync();
        await updated.KillAsync();
        await JudgeAsync("through the archive", rolledBack);
    }

    /// <summary>The restored copy has a bank of its own, because the world has moved on since the backup.</summary>
    private async Task ThroughBackupAsync()
    {
        var disk = builds.NewFolder("restored-disk");
        await TemplateBuilds.RunAsync(disk, program, "snapshot", "restore", _backup, "--resume", "--data", Path.Combine(disk, "node-data"));
        await using var restored = await TemplateInstance.EmbedAsync(builds.Released, disk, builds.NewFolder("other-bank"), archive: null);
        var count = (await restored.ListAsync())!.Count;
        Assert.InRange(count, 2 * OrdersPerStep, Shop.Count);
        Console.WriteLine($"through a backup: the release opens the {count} orders that this build has saved");
    }

    private Task<TemplateInstance> StartAsync(string build, string disk) =>
        TemplateInstance.EmbedAsync(build, disk, _bank, _archive, holdsFormat: build == builds.Updated);

    private async Task EndUnderLoadAsync(TemplateInstance instance, Func<Task> end)
    {
        Shop.Start(instance);
        await Shop.WhenPlacedAsync(OrdersPerStep);
        Assert.True(Shop.InFlight > 0, "no payment is in flight");
        await end();
        await Shop.StopAsync();
    }

    private async Task JudgeAsync(string way, TemplateInstance instance)
    {
        await Shop.JudgeAsync(instance.Endpoints, instance);
        Console.WriteLine($"{way}: the template's {Shop.Count} orders so far are settled; every promise was kept");
    }
}
