using ActorCluster.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Hosting;

public sealed class UnreadyDelayTests
{
    [Fact]
    public async Task The_configured_delay_keeps_a_stopping_instance_up_and_unready()
    {
        using var host = await StartAsync("UnreadyDelay", "00:30:00");
        using var timeout = new CancellationTokenSource();
        var health = host.Services.GetRequiredService<HealthCheckService>();

        var stopping = host.Services.GetServices<IHostedService>().OfType<IHostedLifecycleService>().Single().StoppingAsync(timeout.Token);

        var report = await health.CheckHealthAsync(check => check.Name == ActorClusterServiceDeclaration.HealthCheck);
        Assert.Equal(HealthStatus.Unhealthy, report.Status);
        Assert.False(stopping.IsCompleted);
        await timeout.CancelAsync();
        await stopping;
    }

    [Theory]
    [InlineData("UnreadyDelay", "5", "hours:minutes:seconds")]
    [InlineData("RequestGrace", "5", "hours:minutes:seconds")]
    [InlineData("MinInstances", "two", "whole number")]
    [InlineData("UnreadyDealy", "00:00:05", "is unknown")]
    public async Task A_mistyped_setting_fails_the_start(string name, string value, string expected) =>
        Assert.Contains(expected, (await Assert.ThrowsAsync<FormatException>(() => StartAsync(name, value))).Message);

    private static Task<IHost> StartAsync(string name, string value) => new HostBuilder()
        .ConfigureAppConfiguration(settings => settings.AddInMemoryCollection([new($"ActorClusterService:{name}", value)]))
        .ConfigureServices(services => services
            .AddActorClusterClient("Endpoints=127.0.0.1:1;RetryFor=00:00:00.1").AddActorClusterService("orders"))
        .StartAsync();
}
