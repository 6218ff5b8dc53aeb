using System.CommandLine;

namespace ActorCluster.Benchmarks.Upgrade;

/// <summary><c>upgrade</c>: from the previous release to this build and back, under load.</summary>
internal static class UpgradeCommand
{
    private const string Cluster = "cluster";
    private const string Embedded = "embedded";
    private const string Hosts = "hosts";

    public static Command Create()
    {
        var from = new Argument<FileInfo>("program") { Description = "The actorcluster of release 0.12.0 (08550c63)" }.AcceptExistingOnly();
        var packages = new Option<DirectoryInfo>("--packages") { Description = "That release's packages. Default: packs them from git" }
            .AcceptExistingOnly();
        var only = new Option<string>("--only") { Description = "One of the three trips" }.AcceptOnlyFromAmong(Cluster, Embedded, Hosts);
        var command = new Command("upgrade", "Upgrades from the previous release and back under load, and checks every promise")
        {
            from, packages, only,
        };
        command.SetAction(async (parsed, _) =>
        {
            var program = parsed.GetValue(from)!.FullName;
            using var builds = await TemplateBuilds.BuildAsync(parsed.GetValue(packages));
            if (parsed.GetValue(only) is null or Embedded)
            {
                await EmbeddedRoundTrip.RunAsync(program, builds);
            }

            if (parsed.GetValue(only) is null or Hosts)
            {
                await RollingHosts.RunAsync(builds);
            }

            return parsed.GetValue(only) is null or Cluster ? await ClusterRoundTrip.RunAsync(program, builds) : 0;
        });
        return command;
    }
}
