using ActorCluster.Client;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Hosting;
using ActorCluster.Tests.Harness;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>Each deployment has a client of its own, and registers no aggregate. It gets the client through a decorator.</summary>
public sealed class GuardedStepTests : ServiceDeployments
{
    [Topic("seats")]
    private interface ISeatEvent;

    [Theory]
    [InlineData("Misspelled takes no Issued")]
    [InlineData("a GuestId is not the ID of Seat")]
    public async Task A_step_waits_for_the_fix_of_its_aggregate_or_ID(string mistake)
    {
        await DeployAsync(BeginsWith.Today, context => mistake.StartsWith("Misspelled", StringComparison.Ordinal)
            ? context.UpdateAsync<Misspelled>("1", _ => [new Opened()])
            : context.UpdateAsync<Seat>(new GuestId(1), _ => [new Opened()]));

        await StartAsync();

        Assert.Contains(mistake, await ProblemAsync(WaitProblem.Stalled));
        Assert.Null(await Cluster.Topics.GetAsync("seats"));
    }

    [Fact]
    public async Task A_wait_for_another_aggregate_s_ID_waits_for_its_fix()
    {
        await DeployAsync(BeginsWith.Today, context => context.WaitUntilAsync<Seat>(new GuestId(1), _ => true));

        await StartAsync();

        Assert.Contains("a GuestId is not the ID of Seat", await ProblemAsync(WaitProblem.Stalled));
    }

    [Fact]
    public async Task A_wait_keeps_the_guards_that_its_instance_began_with()
    {
        var began = await DeployAsync(BeginsWith.Defaults10, RunAsync);
        await StartAsync();
        await Clock.SettleAsync();
        await began.StopAsync();

        await DeployAsync(BeginsWith.Today, RunAsync);
        await Client.RaiseEventAsync("a", "go", true);

        Assert.Null((await EndAsync()).FailureDetails);

        static async Task RunAsync(TaskOrchestrationContext context)
        {
            await context.WaitForExternalEvent<bool>("go");
            await context.WaitUntilAsync<Misspelled>("1", _ => true);
        }
    }

    [Theory]
    [InlineData(BeginsWith.Defaults10, "commit", false)]
    [InlineData(BeginsWith.Defaults10, "decision", false)]
    [InlineData(BeginsWith.Today, "commit", true)]
    [InlineData(BeginsWith.Today, "decision", true)]
    public async Task A_delayed_event_is_refused_unless_its_instance_began_earlier(BeginsWith first, string way, bool isRefused)
    {
        var began = await DeployAsync(first, RunAsync);
        await StartAsync();
        await Clock.SettleAsync();
        await began.StopAsync();

        await DeployAsync(BeginsWith.Today, RunAsync);
        await Client.RaiseEventAsync("a", "go", true);

        Assert.Equal(isRefused, (await EndAsync()).FailureDetails?.ErrorMessage.Contains("a delayed event") == true);

        async Task RunAsync(TaskOrchestrationContext context)
        {
            await context.WaitForExternalEvent<bool>("go");
            await context.UpdateAsync<Seat>("1", _ => [new Opened()]);
            await (way == "commit"
                ? context.CommitAsync(Delay(new()))
                : (Task)context.CommitAsync("delay", commit => Task.FromResult(Delay(commit).Count)));
        }

        static AtomicCommit Delay(AtomicCommit commit) => commit.PublishLater("1", new Issued(), TimeSpan.FromDays(1));
    }

    private Task<IHost> DeployAsync(BeginsWith defaults, Func<TaskOrchestrationContext, Task> code) =>
        DeployServiceAsync(tasks => tasks.AddOrchestratorFunc("flow", code), defaults, worker =>
        {
            worker.Services.AddClusterApi(_ => Node.CreateClient());
            var plain = worker.Services.Last(each => each.ServiceType == typeof(IActorCluster)).ImplementationFactory!;
            worker.Services.AddSingleton(host => Decorator.Around((IActorCluster)plain(host), calls: []));
        });

    private readonly record struct SeatId(int Value);

    private readonly record struct GuestId(int Value);

    private sealed record Opened : ISeatEvent;

    private sealed record Issued : ISeatEvent;

    private sealed record Seat(SeatId Id, int Tickets)
    {
        public static Seat Create(Opened opened) => new(default, Tickets: 0);

        public Seat Apply(Issued issued) => this with { Tickets = Tickets + 1 };
    }

    private sealed record Misspelled(int Tickets)
    {
        public static Misspelled Create(Opened opened) => new(Tickets: 0);

        public Misspelled Aply(Issued issued) => new(Tickets + 1);
    }
}
