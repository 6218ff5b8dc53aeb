using System.Text.Json;
using System.Text.RegularExpressions;
using ActorCluster.Client;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static ActorCluster.Tests.EntityFrameworkCore.CheckedShop;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>A pipeline checks builds against one service in production.</summary>
public sealed class DeploymentCheckTests(CheckedShop shop) : IClassFixture<CheckedShop>
{
    private static readonly Dictionary<string, (Build Build, string Finding)> BadBuilds = new()
    {
        ["a renamed member"] = (
            new Build().With<Renamed.Purchase>(2), @"shop-orders +break +[\d,]+ of [\d,]+ streams cannot be loaded .*sum"),
        ["a removed event"] = (
            new Build().With<Removed.Purchase>(2), @"shop-orders +break +[\d,]+ of [\d,]+ streams cannot be loaded .*Paid"),
        ["an Apply that throws"] = (new Build().With<Strict>(2), @"streams cannot be loaded as Strict \(o0: .*too little"),
        ["an Apply that is missing"] = (new Build().With<Careless>(2), "startup +break +the service would not start: .*Paid"),
        ["a version that was not raised"] = (
            new Build().With<Free>(1), @"Orders +break .* rows would stay outdated until you raise HasCodeVersion \(o0: Total 5 -> 0"),
        ["a value that its converter refuses"] = (
            new() { Model = model => Build.Table<Purchase>(model, 2).Property(row => row.Total).HasConversion(n => 1 / (n - 5), n => n) },
            @"Orders +break +[\d,]+ rows cannot be stored \(o0: .*zero"),
        ["another step"] = (new() { FirstStep = "Reserve" }, @"Payment +break +[\d,]+ of [\d,]+ running instances would block .*Charge"),
        ["a removed workflow"] = (new() { HasShipping = false }, @"Shipping +break +1 of 1 .*shipping-1: this build lacks the workflow"),
        ["a removed activity"] = (new() { HasPack = false }, @"Shipping +break +1 of 1 .*shipping-1: this build lacks the activity 'Pack'"),
        ["an event that a handler cannot read"] = (
            new() { Handler = services => services.AddConsumer<Mailer<Renamed.Mailed>>("mailer") },
            @"mailer of shop-mail +break +1 of 1 waiting events cannot be read \(offset 1"),
        ["a handler without its dependency"] = (
            new() { Handler = services => services.AddConsumer<NeedyMailer>("mailer") }, "startup +break .*add HttpClient"),
        ["an activity without its dependency"] = (
            new() { Handler = services => services.AddWorkflows(tasks => tasks.AddActivity<Notify>()) }, "startup +break .*HttpClient"),
        ["a renamed topic"] = (new Build().With<Moved.Purchase>(2), "Orders +break +rows would be removed.*topic 'order-events' lacks"),
        ["a projection without its dependency"] = (
            new() { Projection = services => services.AddDbProjection<ModelDb, NeedyTakings>("sales") }, "sales +break .*HttpClient"),
        ["an input that a pending instance does not have"] = (
            new() { Handler = services => services.AddWorkflows(tasks => tasks.AddOrchestratorFunc<int>("Reminder", (_, _) => { })) },
            @"Reminder +break +1 of 1 .*reminder-1: The JSON value"),
        ["a further topic without a version"] = (
            new() { Projection = services => services.AddDbProjection<ModelDb, WiderSales>("sales") },
            "sales:shop-mail +break +the projection would stop: .*raise its Version"),
        ["a rebuild over events that are gone from the code"] = (
            new() { Projection = services => services.AddDbProjection<ModelDb, Removed.Takings>("sales", options => options.Version = 1) },
            @"sales +break +[\d,]+ of [\d,]+ waiting events cannot be read .*Paid"),
    };

    public static TheoryData<string> Mistakes => [.. BadBuilds.Keys];

    [Theory]
    [MemberData(nameof(Mistakes))]
    public async Task A_bad_deployment_is_named(string mistake)
    {
        var (exitCode, output) = await shop.CheckAsync(BadBuilds[mistake].Build);
        Assert.True(exitCode == 1 && Regex.IsMatch(output, BadBuilds[mistake].Finding), output);
    }

    [Fact]
    public async Task Changed_rows_fail_the_check_only_on_request()
    {
        var (exitCode, output) = await shop.CheckAsync(new Build().With<Free>(2));
        Assert.True(exitCode == 0, output);
        Assert.Matches(
            @"Orders +change +[\d,]+ of [\d,]+ rows would change \(o0: Total 5 -> 0; o1: Total 5 -> 0; o2: .*; \.\.\.\)", output);

        var closing = new Build { Model = model => Build.Table<Purchase>(model, 2).DeleteRowWhen(order => order.IsPaid) };
        (exitCode, output) = await shop.CheckAsync(closing, ["--fail-on-change"]);
        Assert.True(exitCode == 1 && output.Contains("(o0: no row any more"), output);
    }

    [Fact]
    public async Task A_build_with_local_tables_needs_no_file_and_is_checked_against_all_events()
    {
        var (exitCode, output) = await shop.CheckAsync(new() { HasLocalTables = true });
        Assert.True(exitCode == 0, output);
        Assert.Matches("Orders +note +no row was compared", output);

        // Production has applied these events, but a new file needs them again.
        (exitCode, output) = await shop.CheckAsync(new()
        {
            HasLocalTables = true,
            Projection = services => services.AddDbProjection<ModelDb, Removed.Takings>("sales"),
        });
        Assert.True(exitCode == 1 && Regex.IsMatch(output, "sales +break .*Paid"), output);
    }

    [Fact]
    public async Task An_unchanged_build_under_load_gives_no_finding()
    {
        using var stop = new CancellationTokenSource();
        var load = Task.WhenAll(Enumerable.Range(0, 2).Select(writer => Task.Run(async () =>
        {
            for (var round = 0; !stop.IsCancellationRequested; round++)
            {
                var key = $"load-{writer}-{round}";
                await shop.Cluster.Streams.Of<Purchase>().UpdateAsync(key, _ => [new Placed(7)]);
                await shop.Workflows.ScheduleNewOrchestrationInstanceAsync("Payment", new StartOrchestrationOptions(key));
                await shop.Cluster.Streams.Of<Purchase>().UpdateAsync(key, _ => [new Paid()]);
                await shop.Workflows.RaiseEventAsync(key, "settled", true);
                await (round % 20 == 0 ? shop.Cluster.Streams.EraseAsync("shop-orders", key) : Task.CompletedTask);
            }
        })));
        try
        {
            for (var round = 0; round < Tier.Pick(8, 40); round++)
            {
                var (exitCode, output) = await shop.CheckAsync(new(), ["--fail-on-change"]);

                // A signal that has arrived before its wait is listed.
                string[] results = [.. output.Split('\n', StringSplitOptions.RemoveEmptyEntries)[..^1].Where(IsNoEarlySignal)];
                Assert.True(exitCode == 0 && results.Length == 7 && results.All(IsOkUnlessOfProjection), output);
            }
        }
        finally
        {
            await stop.CancelAsync();
            await load;
        }

        static bool IsOkUnlessOfProjection(string line) =>
            Regex.IsMatch(line, line.StartsWith("sales ", StringComparison.Ordinal) ? " note .*code was not compared" : "  ok  ");

        static bool IsNoEarlySignal(string line) => !Regex.IsMatch(line, "^Payment +note .* keep a signal .*: settled");
    }

    [Fact]
    public async Task A_sample_is_called_one_in_the_text_and_in_the_JSON()
    {
        var path = Path.Combine(shop.Folder, "results", "check.json");
        var (_, output) = await shop.CheckAsync(new Build().With<Renamed.Purchase>(2), ["--sample", "1", "--json", path]);
        Assert.Contains("1 of a sample of 1 streams cannot be loaded", output);
        Assert.Contains("This was only a sample", output);

        var json = JsonElement.Parse(await File.ReadAllTextAsync(path));
        Assert.Equal((1, 1), (json.GetProperty("exitCode").GetInt32(), json.GetProperty("sample").GetInt32()));
        var streams = json.GetProperty("results")[1];
        Assert.Equal("shop-orders break", $"{streams.GetProperty("subject")} {streams.GetProperty("outcome")}");
    }

    [Fact]
    public async Task A_check_that_cannot_run_exits_with_2_and_starts_no_node()
    {
        Assert.Equal(0, await shop.HostOf(new()).RunOrCheckAsync(["check", "--Logging:Level=None", "--cluster", shop.Reader]));
        Assert.Equal(2, await shop.HostOf(new()).RunOrCheckAsync(["check"]));
        Assert.Equal(2, await shop.HostOf(new()).RunOrCheckAsync(["check", "--cluster", $"{shop.Reader}-wrong"]));

        using var host = shop.HostOf(new());
        await new CheckCommand(host.Services, TextWriter.Null, TextWriter.Null).RunAsync(["--cluster", shop.Reader], default);
        Assert.Throws<NotSupportedException>(host.Services.GetRequiredService<ClusterNode>);
        Assert.Contains("cannot use '--sample'", (await shop.CheckAsync(new(), ["--sample", "0"])).Output);
    }

    [Fact]
    public async Task A_run_returns_the_exit_code_that_a_failed_node_has_set()
    {
        var host = new HostBuilder().Build();
        var lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
        lifetime.ApplicationStarted.Register(lifetime.StopApplication);
        var before = Environment.ExitCode;
        try
        {
            Environment.ExitCode = 1;
            Assert.Equal(1, await host.RunOrCheckAsync([]));
        }
        finally
        {
            Environment.ExitCode = before;
        }
    }

    private static class Renamed
    {
        [Topic("shop-orders")]
        public interface IOrderEvent;

        public sealed record Placed(int Amount) : IOrderEvent;

        public sealed record Paid : IOrderEvent;

        [Topic("shop-mail")]
        public sealed record Mailed(string Address);

        public sealed record Purchase(int Total, bool IsPaid)
        {
            public static Purchase Create(Placed placed) => new(placed.Amount, IsPaid: false);

            public Purchase Apply(Paid paid) => this with { IsPaid = true };
        }
    }

    private static class Moved
    {
        [Topic("order-events")]
        public sealed record Placed(int Sum);

        public sealed record Purchase(int Total, bool IsPaid)
        {
            public static Purchase Create(Placed placed) => new(placed.Sum, IsPaid: false);
        }
    }

    private static class Removed
    {
        [Topic("shop-orders")]
        public sealed record Placed(int Sum);

        public sealed record Purchase(int Total, bool IsPaid)
        {
            public static Purchase Create(Placed placed) => new(placed.Sum, IsPaid: false);
        }

        public sealed class Takings : IDbProjection<ModelDb, Placed>
        {
            public Task ApplyAsync(ModelDb db, TopicEvent<Placed> received, CancellationToken cancellationToken) => Task.CompletedTask;

            public Task ResetAsync(ModelDb db, CancellationToken cancellationToken) => Task.CompletedTask;
        }
    }

    private sealed record Strict(int Total, bool IsPaid)
    {
        public static Strict Create(Placed placed) => new(placed.Sum, IsPaid: false);

        public Strict Apply(Paid paid) => throw new InvalidOperationException($"{Total} is too little");
    }

    private sealed record Careless(int Total, bool IsPaid)
    {
        public static Careless Create(Placed placed) => new(placed.Sum, IsPaid: false);
    }

    private sealed record Free(int Total, bool IsPaid)
    {
        public static Free Create(Placed placed) => new(0, IsPaid: false);

        public Free Apply(Paid paid) => this with { IsPaid = true };
    }

    private sealed class NeedyMailer(HttpClient http) : Mailer<Mailed>
    {
        public HttpClient Http => http;
    }

    private sealed class Notify(HttpClient http) : TaskActivity<string, string>
    {
        public override Task<string> RunAsync(TaskActivityContext context, string input) => Task.FromResult($"{http.BaseAddress}");
    }

    private sealed class NeedyTakings(HttpClient http) : Takings
    {
        public HttpClient Http => http;
    }

    private sealed class WiderSales : Takings, IDbProjection<ModelDb, Mailed>
    {
        public Task ApplyAsync(ModelDb db, TopicEvent<Mailed> received, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
