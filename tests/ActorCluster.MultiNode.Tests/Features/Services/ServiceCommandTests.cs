using System.Text.Json;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Services;

public sealed class ServiceCommandTests : VisitService
{
    [Fact]
    public async Task An_operator_sees_a_failing_instance_and_retires_its_service_once_that_has_stopped()
    {
        var hosts = await Task.WhenAll(StartAsync("1.0"), StartAsync("1.1", hasDatabase: false));
        var working = await WhenInstanceIsAsync("1.0", "working");
        var failing = await WhenInstanceIsAsync("1.1", "failing");
        var warning = $"instance {failing} of service 'visits' is failing: its table 'Visit' cannot use its database";

        foreach (var shown in new[] { await RunAsync("service", "list"), await RunAsync("status") })
        {
            Assert.Matches($@"visits +default +degraded +{working} +working +1\.0 +\d+ s ago", shown);
            Assert.Matches($@"visits +default +degraded +{failing} +failing +1\.1 +\d+ s ago", shown);
            Assert.Single(shown.Split('\n'), line => line.Contains(warning));
        }

        var whole = await RunAsync("service", "show", "visits");
        Assert.Contains("owns group 'greetings' of topic 'visits'", whole);
        Assert.Contains("owns activity 'Greet'", whole, StringComparison.OrdinalIgnoreCase);
        Assert.Matches($@"instance {working}: working, build 1\.0, packages \S+", whole);
        Assert.Matches("table +Visit +database ", whole);
        var status = JsonElement.Parse(await RunAsync("status", "--output", "json"));
        Assert.Equal("degraded", status.GetProperty("services")[0].GetProperty("state").GetString());
        Assert.Contains("service 'visits' still runs", await FailAsync("service", "retire", "visits"));

        await Task.WhenAll(hosts.Select(StopAsync));
        PassSilenceTimeout();
        Assert.Matches("visits +default +down +none", await RunAsync("service", "list"));
        Assert.Contains("service 'visits' has no working instance", await RunAsync("status"));

        Assert.Equal("visits is retired\n", await RunAsync("service", "retire", "visits"));
        await Eventually.HoldsAsync("the warning ends", async () => !(await RunAsync("status")).Contains("service 'visits'"));
        Assert.Contains("no service is named 'visits'", await FailAsync("service", "show", "visits"));
        Assert.Contains("knows no service 'visits'", await FailAsync("service", "retire", "visits"));
    }

    private async Task<string> RunAsync(params string[] arguments)
    {
        var result = await Node.RunAsync(arguments);
        Assert.True(result.ExitCode == 0, $"{result}");
        return result.Output;
    }

    private async Task<string> FailAsync(params string[] arguments)
    {
        var result = await Node.RunAsync(arguments);
        Assert.True(result.ExitCode != 0, $"{result}");
        return result.Error;
    }
}
