using System.Text.RegularExpressions;
using ActorCluster.Core.Events;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Sagas;
using ActorCluster.Hocon;
using ActorCluster.Hosting;
using ActorCluster.ReadModels;
using ActorCluster.Sagas;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Hosting;

/// <summary>Applications that block, reuse buffers, or end without a stop.</summary>
public sealed class CarelessHostSpec : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-host-").FullName;
    private readonly TaskCompletionSource _began = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _mayGoOn = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private string Hocon => $$"""
        actorcluster.data-directory = {{HoconWriter.Quote(_folder)}}
        actorcluster.members.host { client = "127.0.0.1:0", http = "127.0.0.1:0", remoting = "127.0.0.1:0" }
        """;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_step_that_fails_because_the_services_are_disposed_of_is_repeated_by_the_next_host()
    {
        IHost? first = null;
        first = await StartAsync(options => options.AddSaga(Saga(async _ =>
        {
            _began.SetResult();
            await _mayGoOn.Task;
            first!.Services.GetRequiredService<IHostApplicationLifetime>();
        })));
        first.Services.GetRequiredService<Disposal>().Work = LetStepFailAsync(NodeOf(first));
        await BeginSagaAsync(first);

        await ((IAsyncDisposable)first).DisposeAsync();

        await AssertRepeatedAsync();
    }

    [Fact]
    public async Task A_step_that_ends_with_the_application_is_repeated_by_the_next_host()
    {
        IHost? first = null;
        first = await StartAsync(options => options.AddSaga(Saga(async _ =>
        {
            _began.SetResult();
            await _mayGoOn.Task;
            first!.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.ThrowIfCancellationRequested();
        })));
        await BeginSagaAsync(first);

        first.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        await LetStepFailAsync(NodeOf(first))();
        await first.StopAsync();
        first.Dispose();

        await AssertRepeatedAsync();
    }

    [Fact]
    public async Task A_step_that_blocks_when_it_is_canceled_does_not_keep_the_node_running()
    {
        using var host = await StartAsync(options => options.AddSaga(Saga(async cancellation =>
        {
            using var blocking = cancellation.Register(_mayGoOn.Task.Wait);
            _began.SetResult();
            await _mayGoOn.Task;
        })));
        await BeginSagaAsync(host);

        await NodeOf(host).StopAsync();
        var hasEnded = NodeOf(host).WhenTerminated.IsCompleted;
        _mayGoOn.SetResult();

        Assert.True(hasEnded);
    }

    [Fact]
    public async Task An_exception_without_a_message_uses_an_attempt()
    {
        using var host = await StartAsync(options => options.AddSaga(Saga(_ => throw new SilentException())));

        (await NodeOf(host).Sagas.StartAsync("s", "one", "{}")).EnsureSuccess();

        var ended = await NodeOf(host).Sagas.WhenEndedAsync("s").WaitAsync(LocalCluster.Patience);
        Assert.Contains(ended!.History, entry => entry.Error.Contains(nameof(SilentException)));
    }

    [Fact]
    public async Task A_host_can_be_disposed_of_on_a_thread_whose_context_runs_nothing_meanwhile()
    {
        var host = await StartAsync();
        var node = NodeOf(host);
        var disposing = new Thread(() =>
        {
            SynchronizationContext.SetSynchronizationContext(new BlockedContext());
            host.Dispose();
        });
        disposing.IsBackground = true;

        disposing.Start();

        await Eventually.HoldsAsync("the host is disposed of", () => !disposing.IsAlive);
        Assert.True(node.WhenTerminated.IsCompleted);
    }

    [Fact]
    public async Task A_node_does_not_depend_on_the_context_that_started_it_or_first_called_a_breaker()
    {
        var config = Akka.Configuration.ConfigurationFactory.ParseString($"""
            {Regex.Replace(Hocon, ":0", _ => $":{LocalCluster.FreePorts(1)[0]}")}
            actorcluster.breakers.pay.call-timeout = 50ms
            """);
        var node = InBlockedContext(() => ClusterNode.Start(config, new Core.NodeId("host")));
        await node.WhenServing.WaitAsync(LocalCluster.Patience);
        _ = InBlockedContext(HangAsync);

        var second = await Record.ExceptionAsync(() => HangAsync().WaitAsync(LocalCluster.Patience));
        await node.StopAsync();

        Assert.Equal((true, true), (second.Message.Contains("pay"), node.WhenTerminated.IsCompleted));

        Task HangAsync() => node.Breakers.CallAsync("pay", new TaskCompletionSource<int>().Task.WaitAsync, CancellationToken.None);
    }

    [Fact]
    public async Task A_read_with_a_null_name_fails_alone()
    {
        using var host = await StartAsync();
        var node = NodeOf(host);

        await Assert.ThrowsAsync<ArgumentException>(() => node.Sagas.WhenEndedAsync(null!).WaitAsync(LocalCluster.Patience));
        await Assert.ThrowsAsync<ArgumentException>(() => node.Topics.ListGroupsAsync(null!));

        Assert.Empty(await node.Topics.ListAsync());
    }

    [Fact]
    public async Task A_change_of_members_without_a_name_is_refused()
    {
        using var host = await StartAsync();
        ConfigurationChange?[] changes =
        [
            null,
            new ConfigurationChange.Promote(default),
            new ConfigurationChange.AddLearner(new MemberInfo(default, 42, "127.0.0.1:1")),
            new ConfigurationChange.AddLearner(new MemberInfo(new(new string('n', 70_000)), 42, "127.0.0.1:1")),
        ];

        await Assert.AllAsync(
            changes, change => Assert.ThrowsAnyAsync<ArgumentException>(() => NodeOf(host).ChangeMembersAsync(change!, default)));
    }

    [Fact]
    public async Task A_call_that_is_canceled_already_writes_nothing()
    {
        using var host = await StartAsync();
        var (registers, counter, canceled) = (NodeOf(host).Registers, NodeOf(host).Shared.Counter("c"), new CancellationToken(true));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => registers.SetAsync("a", new byte[1], null, canceled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => counter.IncrementAsync(1, default, canceled));

        Assert.Equal((false, 0L), ((await registers.GetAsync("a")).Value.HasValue, (await counter.GetAsync()).Value));
    }

    [Fact]
    public async Task A_register_keeps_its_value_when_the_buffer_is_used_again()
    {
        using var host = await StartAsync();
        var buffer = "1111"u8.ToArray();

        await NodeOf(host).Registers.SetAsync("a", buffer);
        "9999"u8.CopyTo(buffer);

        Assert.Equal("1111"u8.ToArray(), (await NodeOf(host).Registers.GetAsync("a")).Value?.ToArray());
    }

    [Fact]
    public async Task A_key_with_half_of_a_surrogate_pair_is_refused_instead_of_taken_for_another()
    {
        using var host = await StartAsync();
        var (keys, half) = (NodeOf(host).Keys, "u😀"[..2]);

        await Assert.ThrowsAnyAsync<ArgumentException>(() => keys.PutAsync(half, "1"));
        await Assert.ThrowsAnyAsync<ArgumentException>(() => keys.DeleteAsync(half));
    }

    [Fact]
    public async Task A_member_of_a_group_is_told_that_its_node_has_stopped()
    {
        using var host = await StartAsync();
        await host.StopAsync();

        await Assert.ThrowsAsync<ReadUnavailableException>(() => NodeOf(host).Topics.FetchAsync("t", "g", "m", 1, LocalCluster.Patience));
    }

    [Fact, Long]
    public async Task The_status_names_a_projection_that_blocks()
    {
        using var host = await StartAsync(options => options.AddProjection<Blocking>());

        await NodeOf(host).Topics.PublishAsync("t", [new NewEvent("", "", "1"u8.ToArray())]);

        try
        {
            await Eventually.HoldsAsync("the node warns", HasWarning);
        }
        finally
        {
            _mayGoOn.SetResult();
        }

        await Eventually.HoldsAsync("the warning ends", () => !HasWarning());

        bool HasWarning() => NodeOf(host).Replica.Status().Warnings.Any(warning => warning.Contains("read model blocking"));
    }

    private static ClusterNode NodeOf(IHost host) => host.Services.GetRequiredService<ClusterNode>();

    private static T InBlockedContext<T>(Func<T> work)
    {
        var before = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(new BlockedContext());
        var result = work();
        SynchronizationContext.SetSynchronizationContext(before);
        return result;
    }

    private static SagaDefinition Saga(Func<CancellationToken, Task> work) => SagaDefinition.Named("one")
        .Step("only", async (_, cancellation) =>
        {
            await work(cancellation);
            return "";
        })
        .WithMaxAttempts(1);

    /// <summary>The write gives the node time to record the failure, if it takes it for one.</summary>
    private Func<Task> LetStepFailAsync(ClusterNode node) => async () =>
    {
        _mayGoOn.SetResult();
        await Eventually.HoldsAsync("the step has ended", () => node.Replica.SagaService.Calls.Running.All(call => call.IsCompleted));
        await node.Keys.PutAsync("a", "1");
    };

    private async Task BeginSagaAsync(IHost host)
    {
        (await NodeOf(host).Sagas.StartAsync("s", "one", "{}")).EnsureSuccess();
        await _began.Task.WaitAsync(LocalCluster.Patience);
    }

    private async Task AssertRepeatedAsync()
    {
        using var next = await StartAsync(options => options.AddSaga(Saga(_ => Task.CompletedTask)));
        Assert.Equal(SagaStatus.Completed, (await NodeOf(next).Sagas.WhenEndedAsync("s").WaitAsync(LocalCluster.Patience))!.Status);
    }

    private async Task<IHost> StartAsync(Action<ActorClusterOptions>? configure = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<Disposal>().AddSingleton(_mayGoOn.Task).AddActorCluster(options =>
        {
            options.Hocon = Hocon;
            configure?.Invoke(options);
        });
        var host = builder.Build();
        await host.StartAsync();
        await NodeOf(host).WhenServing;
        return host;
    }

    /// <summary>Made after the node, and so disposed of before it.</summary>
    private sealed class Disposal : IAsyncDisposable
    {
        public Func<Task> Work { get; set; } = () => Task.CompletedTask;

        public async ValueTask DisposeAsync() => await Work();
    }

    private sealed class SilentException : Exception
    {
        public override string Message => null!;
    }

    private sealed class BlockedContext : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
        }
    }

    [Projection("blocking", topic: "t")]
    private sealed class Blocking(Task mayGoOn) : Projection<int>
    {
        protected override void Create(ProjectionTables tables) => tables.Execute("CREATE TABLE blocking (id INTEGER PRIMARY KEY)");

        protected override void Apply(ProjectedEvent<int> next, ProjectionTables tables) => mayGoOn.Wait();
    }
}
