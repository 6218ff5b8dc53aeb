using System.Diagnostics;
using Aspire.Hosting.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.AspireTests;

public sealed class ClusterTests(ITestOutputHelper output) : AppHostTest(output)
{
    private string Runs => Path.Combine(Folder, ".aspire", "actorcluster", "runs");

    [Fact]
    public async Task A_cluster_is_unhealthy_without_a_majority_and_finished_without_nodes()
    {
        var builder = NewBuilder();
        builder.AddActorCluster("c", nodes: 2).WithProgram(Program);
        await using var app = await StartAsync(builder);
        await HealthyAsync(app, "c");

        await CommandAsync(app, "c-n1", KnownResourceCommands.StopCommand);
        await ReachesAsync(app, "c-n1", KnownResourceStates.Finished);
        var report = await app.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(check => check.Name == "c-ready");
        Assert.Equal(HealthStatus.Unhealthy, report.Status);

        await CommandAsync(app, "c-n2", KnownResourceCommands.StopCommand);
        await ReachesAsync(app, "c", KnownResourceStates.Finished);
    }

    [Fact]
    public async Task Two_AppHosts_run_side_by_side_and_leave_no_process_and_no_data()
    {
        var abandoned = Directory.CreateDirectory(Path.Combine(Runs, "abandoned", "c")).FullName;
        Process node;
        await using (var first = await StartOneNodeAsync(Program))
        {
            node = Process.GetProcessById((int)(await HealthyAsync(first, "c-n1")).Snapshot.Properties
                .Single(property => property.Name == "executable.pid").Value!);
            Assert.False(Directory.Exists(abandoned));

            var executable = Path.ChangeExtension(Program, OperatingSystem.IsWindows() ? "exe" : null);
            await using var second = await StartOneNodeAsync(executable);
            await HealthyAsync(second, "c");
            Assert.Equal(2, Directory.GetDirectories(Runs, "n1", SearchOption.AllDirectories).Length);
        }

        await node.WaitForExitAsync(Timeout);
        Assert.Empty(Directory.GetFileSystemEntries(Runs));
    }

    [Fact]
    public async Task A_node_reads_the_settings_file_and_starts_again_once_it_is_fixed()
    {
        var file = Path.Combine(Folder, "settings.conf");
        await File.WriteAllTextAsync(file, "actorcluster.no-such-key = 1");
        var builder = NewBuilder();
        builder.AddActorCluster("c").WithProgram(Program).WithSettingsFile(file);
        await using var app = await StartAsync(builder);
        await LogsAsync("no-such-key");
        await ReachesAsync(app, "c", KnownResourceStates.Finished);

        await File.WriteAllTextAsync(file, "actorcluster.cluster-name = fixed");
        await CommandAsync(app, "c-n1", KnownResourceCommands.StartCommand);
        await HealthyAsync(app, "c");
    }

    [Fact]
    public async Task Data_of_another_number_of_nodes_is_refused()
    {
        await using (var one = await StartWithDataAsync(nodes: 1))
        {
            await HealthyAsync(one, "c");
        }

        await using var three = await StartWithDataAsync(nodes: 3);
        await ReachesAsync(three, "c", KnownResourceStates.FailedToStart);
        await LogsAsync("has the data of a cluster with nodes: 1, but 'c' has nodes: 3");
    }

    [Fact]
    public async Task A_node_waits_for_its_folder_while_the_previous_AppHost_stops()
    {
        Task<DistributedApplication> starting;
        await using (var previous = await StartWithDataAsync(nodes: 1))
        {
            await HealthyAsync(previous, "c");
            starting = StartWithDataAsync(nodes: 1);
            await LogsAsync("Waiting for another process to release");
        }

        await using var next = await starting;
        await HealthyAsync(next, "c");
    }

    [Fact]
    public async Task A_missing_package_is_named_and_fails_the_resources_that_wait()
    {
        await File.WriteAllTextAsync(Path.Combine(Folder, "nuget.config"),
            """<configuration><packageSources><clear /><add key="empty" value="." /></packageSources></configuration>""");
        var builder = NewBuilder();
        var cluster = builder.AddActorCluster("c");
        builder.CreateResourceBuilder(cluster.Resource.Nodes[0]).WithWorkingDirectory(Folder);
        builder.AddExecutable("waiting", "dotnet", Folder, "--version").WaitFor(cluster);

        await using var app = await StartAsync(builder);
        await ReachesAsync(app, "waiting", KnownResourceStates.FailedToStart);
        await LogsAsync("could not be installed. Add a NuGet source");
    }

    [Fact]
    public async Task A_missing_program_is_named()
    {
        await using var app = await StartOneNodeAsync(Path.Combine(Folder, "missing.dll"));
        await ReachesAsync(app, "c", KnownResourceStates.FailedToStart);
        await LogsAsync("The program given to WithProgram does not exist");
    }

    private Task<DistributedApplication> StartWithDataAsync(int nodes)
    {
        var builder = NewBuilder();
        builder.AddActorCluster("c", nodes).WithProgram(Program).WithDataDirectory(Path.Combine(Folder, "data"));
        return StartAsync(builder);
    }

    private Task<DistributedApplication> StartOneNodeAsync(string program)
    {
        var builder = NewBuilder();
        builder.AddActorCluster("c").WithProgram(program);
        return StartAsync(builder);
    }
}
