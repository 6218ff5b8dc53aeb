using ActorCluster.Hocon;
using ActorCluster.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Hosting;

public sealed class FailedNodeHostSpec : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-host-").FullName;

    public void Dispose()
    {
        Environment.ExitCode = 0;
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_node_that_fails_before_its_host_has_started_stops_it_without_an_exception()
    {
        await StoreDamagedDataAsync();
        await using var app = Build();
        await app.Services.GetRequiredService<ClusterNode>().WhenTerminated.WaitAsync(LocalCluster.Patience);

        app.MapActorCluster().AllowAnonymous();
        await app.RunAsync().WaitAsync(LocalCluster.Patience);

        Assert.Equal(1, Environment.ExitCode);
    }

    private async Task StoreDamagedDataAsync()
    {
        await using (var app = Build())
        {
            var node = app.Services.GetRequiredService<ClusterNode>();
            await node.WhenServing.WaitAsync(LocalCluster.Patience);
            for (var i = 0; i < 10; i++)
            {
                await node.Keys.PutAsync("k", "a value");
            }
        }

        DamagedSegment.FlipABit(Path.Combine(_folder, "host", "journal"), "a value");
    }

    private WebApplication Build()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRoutingCore().AddActorCluster(options => options.Hocon = $$"""
            actorcluster.data-directory = {{HoconWriter.Quote(_folder)}}
            actorcluster.members.host { client = "127.0.0.1:0", http = "127.0.0.1:0", remoting = "127.0.0.1:0" }
            """);
        return builder.Build();
    }
}
