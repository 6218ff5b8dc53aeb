using ActorCluster.Client;
using ActorCluster.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Hosting;

/// <summary>When an empty folder becomes a cluster.</summary>
public sealed class FirstStartTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private readonly string _member = ServedNode.Member("n1");

    private string Data => Path.Combine(_root, "data");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("Production", false, false)]
    [InlineData("Production", true, false)]
    [InlineData("Staging", false, true)]
    public async Task An_embedded_node_refuses_a_folder_that_may_be_a_mistake(string environment, bool exists, bool isAbsolute)
    {
        if (exists)
        {
            Directory.CreateDirectory(Data);
        }

        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => WriteAsync(environment, isAbsolute ? Data : "data"));

        Assert.Contains("ActorCluster:DataDirectory", refusal.Message);
        Assert.Equal(exists, Directory.Exists(Data));
    }

    [Theory]
    [InlineData("Development")]
    [InlineData("Production")]
    public async Task A_created_cluster_opens_anywhere_and_takes_no_init(string environment)
    {
        if (environment == "Production")
        {
            Directory.CreateDirectory(Data);
        }

        var first = await WriteAsync(environment, environment == "Production" ? Data : "data");

        Assert.Contains("nothing was changed", (await MemberCommands.ToolAsync(2, "init", "--data", Data)).Error);
        Assert.Equal(first + 1, await WriteAsync("Production", "data"));
    }

    [Fact]
    public async Task Init_counts_once()
    {
        await MemberCommands.ToolAsync(0, "init", "--data", Data);
        await WriteAsync("Production", "data");

        Array.ForEach(Directory.GetDirectories(Data), folder => Directory.Delete(folder, recursive: true));

        await Assert.ThrowsAnyAsync<Exception>(() => WriteAsync("Production", "data"));
    }

    [Fact]
    public async Task A_restored_backup_counts_once()
    {
        var backup = Path.Combine(_root, "backup");
        await WriteAsync("Development", "original");
        await MemberCommands.ToolAsync(0, "snapshot", "salvage", backup, "--from", Path.Combine(_root, "original", "n1"));
        await MemberCommands.ToolAsync(0, "snapshot", "restore", backup, "--data", Data);
        await WriteAsync("Production", "data");
        Array.ForEach(Directory.GetDirectories(Data), folder => Directory.Delete(folder, recursive: true));

        await Assert.ThrowsAnyAsync<Exception>(() => WriteAsync("Production", "data"));
    }

    /// <returns>The revision of a write.</returns>
    private async Task<long> WriteAsync(string environment, string folder)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = environment, ContentRootPath = _root });
        builder.Configuration.AddInMemoryCollection([new("ActorCluster:DataDirectory", folder)]);
        builder.Services.AddActorCluster(options => options.Hocon = _member);
        using var host = builder.Build();
        await Task.Run(() => host.StartAsync());
        var revision = await host.Services.GetRequiredService<IActorCluster>().Keys.PutAsync("key", "value");
        await host.StopAsync();
        return revision;
    }
}
