using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Tests.Client.Streams;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Client.Declarations;

/// <summary>What an aggregate does with the events that it has no method for.</summary>
public sealed class PassedOverEventsTests(StreamsHost fixture) : StreamsSuite(fixture)
{
    [Topic("statements")]
    private interface IAccountEvent;

    [Fact]
    public async Task An_ignored_event_is_passed_over_and_an_unknown_name_fails_the_load()
    {
        var store = Cluster.Streams.Of<Strict>();
        Assert.Null((await store.UpdateAsync(Topic, _ => [new StatementSent()])).State);
        Assert.Equal(new Strict(100, 3), (await store.UpdateAsync(Topic, _ => [new Opened(100), new StatementSent()])).State);

        await Cluster.AppendUncheckedAsync("statements", Topic, null, [NewEvent.Of("Withdrawn", Topic, new { amount = 70 })]);
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => store.LoadAsync(Topic));
        Assert.Contains("""[EventType("Withdrawn")]""", refusal.Message);
    }

    [Fact]
    public async Task An_event_for_a_method_with_a_wrong_signature_is_not_passed_over()
    {
        var updating = Cluster.Streams.Of<Misspelled>().UpdateAsync(Topic, _ => [new Opened(100), new MoneyWithdrawn(70)]);
        Assert.Contains("no Apply", (await Assert.ThrowsAsync<InvalidOperationException>(() => updating)).Message);
    }

    [Fact]
    public async Task The_option_to_skip_and_each_skipped_name_gets_one_warning()
    {
        var log = new AllLines();
        await using var host = await ActorClusterTestHost.StartAsync(services =>
            services.AddLogging(logging => logging.AddProvider(log).AddFilter<AllLines>("ActorCluster.Client", LogLevel.Information))
                .AddAggregate<Strict>().AddAggregate<Skipping>());
        Assert.Single(log.Lines, line => line.StartsWith("Warning: Skipping has SkipOtherTypes"));

        var renamed = NewEvent.Of("Withdrawn", "k", new { amount = 70 });
        await host.Cluster.AppendUncheckedAsync("statements", "k", null, [new Opened(100), renamed, renamed, new StatementSent()]);
        await host.Cluster.Streams.Of<Skipping>().LoadAsync("k");
        Assert.Contains("'Withdrawn'", Assert.Single(log.Lines, line => line.StartsWith("Warning: Skipping skips")));
        Assert.Single(log.Lines, line => line.Contains("Skipping has SkipOtherTypes"));
    }

    private sealed record Opened(int Amount) : IAccountEvent;

    private sealed record MoneyWithdrawn(int Amount) : IAccountEvent;

    private sealed record StatementSent : IAccountEvent;

    [Aggregate(Ignores = [typeof(StatementSent)])]
    private sealed record Strict(int Balance, int Version)
    {
        public static Strict Create(Opened opened) => new(opened.Amount, 0);

        public Strict Apply(MoneyWithdrawn withdrawn) => this with { Balance = Balance - withdrawn.Amount };
    }

    [Aggregate(SkipOtherTypes = true, Ignores = [typeof(IAccountEvent)])]
    private sealed record Skipping(int Balance)
    {
        public static Skipping Create(Opened opened) => new(opened.Amount);
    }

    [Aggregate(Ignores = [typeof(StatementSent)])]
    private sealed record Misspelled(int Balance)
    {
        public static Misspelled Create(Opened opened) => new(opened.Amount);

        public static Misspelled Apply(MoneyWithdrawn withdrawn) => new(-withdrawn.Amount);
    }

    private sealed class AllLines : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = new();

        public ILogger CreateLogger(string categoryName) => this;

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void Log<TState>(LogLevel level, EventId id, TState state, Exception? exception, Func<TState, Exception?, string> format) =>
            Lines.Enqueue($"{level}: {format(state, exception)}");

        public void Dispose()
        {
        }
    }
}
