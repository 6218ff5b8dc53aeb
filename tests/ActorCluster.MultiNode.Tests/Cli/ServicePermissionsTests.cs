using ActorCluster.Client;
using ActorCluster.Client.Hosting.Permissions;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

public sealed class ServicePermissionsTests
{
    [Fact]
    public async Task One_command_grants_what_a_service_prints_and_takes_nothing_away()
    {
        var printed = Print(services => services
            .AddConsumer<Greet>("greet").AddEvents<Arrived>()
            .AddSchedule("nightly", new(ScheduleTarget.Saga("report")) { Cron = "0 6 * * *" }).AddWorkflows(_ => { }));
        await using var node = await ServedNode.AloneAsync();
        string[] at = ["--endpoints", node.Client];
        await CommandLine.RunAsync(["role", "grant", "shop", "-", .. at], "read +sagas/report\nwrite emails/ --prefix");

        Assert.Equal(0, (await CommandLine.RunAsync(["role", "grant", "shop", "-", .. at], printed)).ExitCode);

        Assert.Equal(
            [
                "readwrite +groups/guests/greet", "readwrite +sagas/report", "readwrite +schedules/nightly", "read +services/shop",
                "readwrite +topics/guests", "readwrite +workflows/ --prefix", "write emails/ --prefix",
            ],
            LinesOf((await CommandLine.RunAsync(["role", "get", "shop", .. at])).Output));
        Assert.Contains("is no permission", (await CommandLine.RunAsync(["role", "grant", "shop", "-", .. at], "all of it")).Error);
    }

    [Fact]
    public void A_check_only_reads_and_a_pattern_needs_its_spaces()
    {
        var printed = Print(services => services.AddConsumer<Greet>("greet", on => on.Spaces = "tenant-*,demo"), "--read-only");

        Assert.Equal(
            [
                "read +services/shop", "read +spaces/demo/+groups/guests/greet", "read +spaces/demo/+topics/guests",
                "read +spaces/tenant- --prefix",
            ],
            LinesOf(printed).Skip(1));
    }

    private static string[] LinesOf(string text) =>
        text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>The client has no connection string, as in a pipeline.</summary>
    private static string Print(Action<IServiceCollection> register, params string[] arguments)
    {
        var services = new ServiceCollection().AddLogging().AddActorClusterClient().AddActorClusterService("shop");
        register(services);
        using var host = services.BuildServiceProvider();
        using var output = new StringWriter();
        Assert.Equal(0, PermissionsCommand.Run(host, arguments, output, output));
        return output.ToString();
    }

    [Topic("guests")]
    private sealed record Arrived(string Name);

    private sealed class Greet : ITopicHandler<Arrived>
    {
        public Task HandleAsync(TopicEvent<Arrived> arrived, CancellationToken stop) => Task.CompletedTask;
    }
}
