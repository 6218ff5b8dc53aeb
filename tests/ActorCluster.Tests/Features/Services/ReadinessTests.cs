using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;
using ClientJson = ActorCluster.Client.Values.Json;

namespace ActorCluster.Tests.Services;

public sealed class ReadinessTests : ServiceHosts
{
    private const string Ready = ActorClusterServiceDeclaration.HealthCheck;

    public ReadinessTests() => Node = new() { MoreSettings = "auth.bcrypt-cost = 4" };

    [Fact]
    public async Task An_instance_is_unready_until_it_has_the_permissions_that_its_registrations_cannot_do_without()
    {
        using var own = await RequireLoginAsync();
        var host = await StartAsync("shop", services => services.AddAggregate<Job>().AddEvents<Mailed>()
            .AddSchedule("nightly", new(ScheduleTarget.Workflow("report")) { Cron = "0 6 * * *" }));

        await WaitForCauseAsync(
            host, "read for '+topics/jobs', write for '+topics/mails', readwrite for '+schedules/nightly', write for '+workflows/report'");

        await own.Auth.GrantPermissionAsync("shop", new(PermittedAccess.Read, "+topics/jobs"));
        await own.Auth.GrantPermissionAsync("shop", new(PermittedAccess.Write, "+topics/mails"));
        await own.Auth.GrantPermissionAsync("shop", new(PermittedAccess.ReadWrite, "+schedules/nightly"));
        await own.Auth.GrantPermissionAsync("shop", new(PermittedAccess.Write, "+workflows/report"));
        await WaitForHealthAsync(host, Ready, HealthStatus.Healthy);

        await own.Auth.RevokeRoleAsync("shop", "shop");
        Assert.NotEqual(HealthStatus.Unhealthy, (await HealthOfAsync(host, Ready)).Status);
    }

    [Fact]
    public async Task A_permission_for_tenants_needs_one_space_that_has_it_as_soon_as_there_is_a_tenant()
    {
        using var own = await RequireLoginAsync();
        using var shop = new ActorClusterClient(
            new ActorClusterClientOptions { Endpoints = $"{Node.Node.Settings.Self.Client}", User = "shop", Password = "secret" });
        RequiredPermission[] asked = [new("read", "+topics/jobs", "t-*"), new("read", "+topics/jobs", "*"), new("read", "+topics/jobs")];
        await own.Auth.GrantPermissionAsync("shop", new(PermittedAccess.Read, "+services/shop"));
        await own.Auth.GrantPermissionAsync("shop", new(PermittedAccess.Read, "+spaces/t-a/other"));
        Assert.Equal([asked[2]], await FindMissingAsync(new(asked)));

        await own.Spaces.CreateAsync("t-a");
        Assert.Equal(asked, await FindMissingAsync(new(asked)));

        await own.Auth.GrantPermissionAsync("shop", new(PermittedAccess.Read, "+spaces/t-a/+topics/jobs"));
        Assert.Equal([asked[2]], await FindMissingAsync(new(asked)));
        Assert.Empty(await FindMissingAsync(new(asked, Space: "t-a")));

        foreach (var wrong in new RequiredPermission[] { new("all", "k"), new("read", ""), new("read", "k", "No Space"), null! })
        {
            Assert.Equal(ErrorCodes.Invalid, (await Assert.ThrowsAsync<ActorClusterException>(() => FindMissingAsync(new([wrong])))).Code);
        }

        async Task<RequiredPermission[]> FindMissingAsync(PermissionCheck check) => (await shop.Calls.SendAsync(
            new ApiRequest(HttpMethod.Post, PermissionCheck.Path, ClientJson.Lenient(check)), Repetition.Read, default))
            .Read<MissingPermissions>().Missing;
    }

    [Theory]
    [InlineData("handler")]
    [InlineData("middleware")]
    [InlineData("factory")]
    public async Task A_service_that_a_handler_needs_indirectly_keeps_the_instance_unready_and_fails_the_check(string way)
    {
        Action<IServiceCollection> add = way switch
        {
            "handler" => services => services.AddScoped<Letters>().AddConsumer<Needy>("work"),
            "middleware" => services => services.AddScoped<Letters>().AddConsumer<Plain>("work").AddHandlerMiddleware<Logging>(),
            _ => services => services.AddScoped(scope => new Letters(scope.GetRequiredService<Mailer>())).AddConsumer<Needy>("work"),
        };

        await WaitForCauseAsync(await StartAsync("shop", add), nameof(Mailer));

        var services = new ServiceCollection().AddLogging().AddActorClusterClient($"{Node.Node.Settings.Self.Client}");
        add(services.AddActorClusterService("shop"));
        await using var unstarted = services.BuildServiceProvider();
        using var output = new StringWriter();
        Assert.NotEqual(0, await new CheckCommand(unstarted, output, output).RunAsync([], default));
        Assert.Contains(nameof(Mailer), $"{output}");
    }

    [Fact]
    public async Task An_outage_that_fails_a_constructor_does_not_keep_the_instance_unready()
    {
        var host = await StartAsync("shop", services => services.AddScoped<Letters>().AddConsumer<Needy>("work")
            .AddScoped<Mailer>(_ => throw new InvalidOperationException("the mail server is down")));

        await WaitForHealthAsync(host, Ready, HealthStatus.Healthy);
    }

    private static Task WaitForCauseAsync(IHost host, string cause) => Eventually.HoldsAsync($"it is unready: {cause}", async () =>
        await HealthOfAsync(host, Ready) is { Status: HealthStatus.Unhealthy, Description: { } text } && text.Contains(cause));

    private async Task<ActorClusterClient> RequireLoginAsync()
    {
        var own = Node.Node.CreateClient();
        await own.Auth.AddUserAsync("root", "secret");
        await own.Auth.AddUserAsync("shop", "secret");
        await own.Auth.AddRoleAsync("shop");
        await own.Auth.GrantRoleAsync("shop", "shop");
        await own.Auth.EnableAsync();
        Login = "User=shop;Password=secret";
        return own;
    }

    [Topic("jobs")]
    private sealed record Queued(int Size);

    [Topic("mails")]
    private sealed record Mailed(string To);

    private sealed record Job(int Size)
    {
        public static Job Create(Queued queued) => new(queued.Size);
    }

    private sealed class Mailer;

    private sealed record Letters(Mailer Mailer);

    private sealed class Plain : ITopicHandler<Queued>
    {
        public Task HandleAsync(TopicEvent<Queued> queued, CancellationToken stop) => Task.CompletedTask;
    }

    private sealed record Needy(Letters Letters) : ITopicHandler<Queued>
    {
        public Task HandleAsync(TopicEvent<Queued> queued, CancellationToken stop) => Task.CompletedTask;
    }

    private sealed record Logging(Letters Letters) : IHandlerMiddleware
    {
        public Task InvokeAsync(TopicEvent<object> received, Func<Task> runNext, CancellationToken stop) => runNext();
    }
}
