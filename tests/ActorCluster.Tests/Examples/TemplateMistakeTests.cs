extern alias Template;

using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Client.Consumers;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Core.Tests.Architecture;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Tests.Docs;
using ActorCluster.Tests.Harness;
using Microsoft.DurableTask.Client;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;
using Xunit.Sdk;

namespace ActorCluster.Tests.Examples;

/// <summary>What a beginner hears about a service that grows from the template.</summary>
public sealed class TemplateMistakeTests
{
    [Theory]
    [Long]
    [InlineData("await context.Activity<Charge>().CallAsync(new OrderPlaced(\"tea\", 5))")]
    [InlineData("string result = await context.Activity<Charge>().CallAsync(new Bill(\"1\", 5))")]
    [InlineData("await context.Workflow<Payment>().CallAsync(\"1\")")]
    [InlineData("commit.Workflow<Payment>().Start(new OrderPlaced(\"tea\", 5))")]
    [InlineData("commit.Workflow<Charge>().Start(new Bill(\"1\", 5))")]
    [InlineData("commit.RaiseEvent(\"1\", approved, \"yes\")")]
    [InlineData("await context.WaitForExternalEvent(aproved)")]
    public async Task A_wrong_class_or_a_misspelled_signal_does_not_compile(string mistake)
    {
        const string Right = "commit.RaiseEvent(\"1\", approved, await context.Activity<Charge>().CallAsync(new Bill(\"1\", 5)))";
        await using var program = Compile(Right);

        Assert.Contains("error CS", Assert.Throws<TrueException>(() => Compile($"{Right}; {mistake}")).Message);

        static ShownProgram Compile(string statement)
        {
            var sources = ServiceTemplate.SourcesOf("Service");
            sources["Program.cs"] = $$"""
                using ActorCluster.Workflows;

                Microsoft.DurableTask.TaskOrchestrationContext context = null!;
                var commit = new ActorCluster.Client.AtomicCommit();
                var approved = new WorkflowSignal<bool>("approved");
                {{statement}};
                """;
            return new(sources.Values);
        }
    }

    [Fact]
    public async Task A_repeated_order_starts_no_second_payment_even_if_the_first_is_purged()
    {
        await using var host = await StartAsync(_ => { });
        await using var scope = host.Services.CreateAsyncScope();
        var orders = scope.ServiceProvider.GetRequiredService<Template::OrderService>();
        var workflows = host.Services.GetRequiredService<DurableTaskClient>();
        Assert.True(await orders.PlaceAsync("1", new("tea", 5)));
        await workflows.WaitForInstanceCompletionAsync("payment-1");
        await workflows.PurgeInstanceAsync("payment-1");

        Assert.True(await orders.PlaceAsync("1", new("tea", 5)));
        Assert.False(await orders.PlaceAsync("1", new("tea", 6)));

        Assert.Null(await workflows.GetInstanceAsync("payment-1"));
    }

    [Fact]
    public void A_handler_without_a_consumer_is_named_in_the_log()
    {
        const string Advice = "Register it with AddConsumer<Reporter>";
        var log = new RecordedLog();
        var program = typeof(Reporter).Assembly;
        using var registered = new ServiceCollection().AddConsumer<Reporter>("reports").BuildServiceProvider();

        ForgottenHandlers.Warn(program, registered.GetServices<ConsumerDefinition>(), log);
        Assert.DoesNotContain(log.Lines, line => line.Contains(Advice));

        ForgottenHandlers.Warn(program, [], log);
        Assert.Contains(log.Lines, line => line.Contains(Advice));
    }

    [Fact]
    public async Task A_missing_aggregate_is_named_with_its_registration()
    {
        var log = new RecordedLog();
        await using var host = await ActorClusterTestHost.StartAsync(services =>
            services.AddSingleton<ILoggerProvider>(log).AddConsumer<Reporter>("reports"));

        await log.WaitForAsync("add IAggregateStore<Order> with AddAggregate<Order>()");
    }

    [Fact]
    public async Task A_successful_order_logs_nothing_and_a_test_can_wait_for_its_row()
    {
        var log = new AllMessages();
        var settings = new ConfigurationBuilder()
            .AddJsonFile(Path.Combine(Repository.Root, ServiceTemplate.Folder, "Service", "appsettings.json")).Build();
        await using var host = await StartAsync(services =>
            services.AddLogging(logging => logging.AddConfiguration(settings.GetSection("Logging")).AddProvider(log)));
        await using var scope = host.Services.CreateAsyncScope();

        await scope.ServiceProvider.GetRequiredService<Template::OrderService>().PlaceAsync("quiet-7", new("tea", 5));
        await host.Clock.SettleTablesAsync();

        Assert.Equal("paid", (await scope.ServiceProvider.GetRequiredService<Template::OrderDb>().Orders.SingleAsync()).Status);
        Assert.NotEmpty(log.Lines);
        Assert.DoesNotContain(log.Lines, line => line.Contains("quiet-7"));
    }

    /// <summary>The listener decides as OpenTelemetry's default sampler does. It would sample a trace that began anywhere else.</summary>
    [Theory]
    [InlineData(ActivityTraceFlags.None)]
    [InlineData(ActivityTraceFlags.Recorded)]
    public async Task The_bank_is_called_in_the_request_s_trace_with_its_sampling_decision(ActivityTraceFlags decision)
    {
        var bank = new TracedBank();
        await using var host = await StartAsync(services => services.AddSingleton<Template::Bank>(bank));
        await using var scope = host.Services.CreateAsyncScope();
        using var web = new ActivitySource($"web {Guid.NewGuid()}");
        var trace = default(ActivityTraceId);
        using var sampler = new ActivityListener
        {
            ShouldListenTo = source => source == web || source.Name is "ActorCluster" or "Microsoft.DurableTask",
            Sample = (ref options) => options.Source == web ? Decide(decision, isRemote: true)
                : options.Parent.TraceId == trace && trace != default ? Decide(options.Parent.TraceFlags, options.Parent.IsRemote)
                : ActivitySamplingResult.None,
        };
        ActivitySource.AddActivityListener(sampler);

        using (var request = web.StartActivity("POST /orders")!)
        {
            trace = request.TraceId;
            await scope.ServiceProvider.GetRequiredService<Template::OrderService>().PlaceAsync("1", new("tea", 5));
        }

        Assert.Equal($"{trace} {decision}", await bank.Trace.Task);

        static ActivitySamplingResult Decide(ActivityTraceFlags flags, bool isRemote) =>
            flags.HasFlag(ActivityTraceFlags.Recorded) ? ActivitySamplingResult.AllDataAndRecorded
            : isRemote ? ActivitySamplingResult.PropagationData
            : ActivitySamplingResult.None;
    }

    private static Task<ActorClusterTestHost> StartAsync(Action<IServiceCollection> add) => ActorClusterTestHost.StartAsync(services =>
    {
        Template::Registration.AddOrders(services);
        add(services);
    });

    private sealed class Reporter(IAggregateStore<Template::Order> orders) : ITopicHandler<Template::OrderPaid>
    {
        public Task HandleAsync(TopicEvent<Template::OrderPaid> paid, CancellationToken stop) => orders.LoadAsync(paid.Key, stop);
    }

    private sealed class TracedBank : Template::Bank
    {
        public TaskCompletionSource<string> Trace { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop)
        {
            Trace.TrySetResult($"{Activity.Current?.TraceId} {Activity.Current?.ActivityTraceFlags & ActivityTraceFlags.Recorded}");
            return base.ChargeAsync(idempotencyKey, total, stop);
        }
    }

    private sealed class AllMessages : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void Log<TState>(LogLevel level, EventId id, TState state, Exception? error, Func<TState, Exception?, string> format) =>
            Lines.Enqueue(format(state, error));

        public void Dispose() => Lines.Clear();
    }
}
