using System.Diagnostics;
using System.Net;
using ActorCluster.Server.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

public sealed class StatusWatchTests
{
    [Fact]
    [Long]
    public async Task Watching_moves_on_from_a_node_that_takes_the_request_and_never_answers()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(
            server => server.Listen(IPAddress.Loopback, 0, port => port.Protocols = HttpProtocols.Http2));
        await using var frozen = builder.Build();
        frozen.Run(context => Task.Delay(Timeout.Infinite, context.RequestAborted));
        await frozen.StartAsync();
        await using var node = await ServedNode.AloneAsync();

        var start = OwnProcess.Command("status", "--watch", "--timeout", "1", "--endpoints", $"{frozen.Urls.Single()},{node.Client}");
        start.RedirectStandardOutput = true;
        using var watch = Process.Start(start)!;
        try
        {
            Assert.True(await watch.PrintsAsync("as n1 sees it"));
            Assert.True(await watch.PrintsAsync(Releases.Own));
        }
        finally
        {
            watch.Kill();
        }
    }
}
