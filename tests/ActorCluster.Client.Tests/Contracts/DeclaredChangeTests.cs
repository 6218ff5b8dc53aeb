using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Tests.Events;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Entities;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Client.Contracts;

/// <summary>What the contract covers beyond events' members, and how a build reads once it has declared a change.</summary>
public sealed class DeclaredChangeTests(EventNode node) : InOwnSpace(node)
{
    private static readonly Dictionary<string, (Build Before, Build After)> Changes = new()
    {
        ["topic tickets is removed"] = (Build.Publishing<One.Opened>(), Build.Publishing<Orders.First.OrderPlaced>()),
        ["the steps of Judge:Verdict: 1 was No, is Maybe"] = (Workflow<Judge<One.Verdict>>(), Workflow<Judge<Two.Verdict>>()),
        ["the steps of Judge:Bill.Total is removed"] = (Workflow<Judge<One.Bill>>(), Workflow<Judge<Two.Bill>>()),
        ["the steps of workflow functions:Verdict: 1 was No"] = (Waiting<One.Verdict>(), Waiting<Two.Verdict>()),
        ["entity till:state.Total is removed"] = (Entity<Till<One.Bill, int>>(), Entity<Till<Two.Bill, int>>()),
        ["entity till:set().Total is removed"] = (Entity<Till<int, One.Bill>>(), Entity<Till<int, Two.Bill>>()),
        ["ClosedException is removed"] = (Workflow<Judge<int>>().And(all => all.AddRefusal<ClosedException>()), Workflow<Judge<int>>()),
        ["HolidayException is removed"] = (Workflow<Judge<int>>().And(all => all.AddRefusal<ClosedException>()), Workflow<Judge<int>>()),
    };

    public static TheoryData<string> Findings => [.. Changes.Keys];

    [Theory]
    [MemberData(nameof(Findings))]
    public async Task A_change_is_refused_until_it_is_declared(string finding)
    {
        var (before, after) = Changes[finding];
        await Builds.DeployAsync(before);

        var refusal = await Builds.RefusalOfAsync(after);

        Assert.Contains(finding, refusal);
        await Builds.DeployAsync(after.DeclaringAsIn(refusal));
        await Builds.DeployAsync(before);
        await Builds.DeployAsync(after);
    }

    [Fact]
    public async Task A_topic_that_only_a_handler_has_read_can_go()
    {
        await Builds.DeployAsync(Build.Publishing<One.Cast>().And(Build.Of<Orders.First.OrderPlaced>().Add));

        await Builds.DeployAsync(Build.Publishing<One.Cast>());

        Assert.Contains("topic votes is removed", await Builds.RefusalOfAsync(Build.Of<Orders.First.OrderPlaced>()));
    }

    [Fact]
    public async Task A_stream_loads_without_a_removed_class_and_with_the_default_of_a_changed_member()
    {
        var first = await Builds.StartAsync(new(services => services.AddAggregate<One.Ticket>()));
        await StoreOf<One.Ticket>(first).UpdateAsync("t", _ => [new One.Opened("high", Seat: 7, Coupon: 3), new One.Viewed()]);
        Build next = new(services => services.AddAggregate<Two.Ticket>());

        var second = await Builds.StartDeclaredAsync(next);

        Assert.Equal(new(new(Priority: 2, Seat: "7", Tip: 0)), (await StoreOf<Two.Ticket>(second).LoadAsync("t")).State);
        Assert.Equal(0, (await Builds.CheckAsync(next)).ExitCode);
    }

    [Fact]
    public async Task A_running_workflow_continues_after_a_declared_change_of_its_input()
    {
        var first = await Builds.StartAsync(Paying<One.Bill>());
        var workflows = first.Services.GetRequiredService<DurableTaskClient>();
        var id = await workflows.ScheduleNewOrchestrationInstanceAsync("pay", new One.Bill(300));
        await workflows.WaitForInstanceStartAsync(id);
        await first.StopAsync();

        await Builds.StartDeclaredAsync(Paying<Two.Bill>());
        await workflows.RaiseEventAsync(id, "go", true);

        var ended = await workflows.WaitForInstanceCompletionAsync(id, getInputsAndOutputs: true).WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal($"{new Two.Bill(Amount: 0)}", ended.ReadOutputAs<string>());
    }

    [Fact]
    public async Task An_enum_s_former_spelling_keeps_its_meaning()
    {
        var first = await Builds.StartAsync(Build.Publishing<One.Filed>());
        await Builds.ClusterOf(first).Topics.PublishAsync("c", new One.Filed(One.Stage.InReview));

        await Builds.StartDeclaredAsync(Build.Publishing<Two.Filed>());

        Assert.Equal(new(Two.Stage.InReview), (await Cluster.Topics.ReadAsync("claims").SingleAsync()).DataAs<Two.Filed>());
    }

    [Fact]
    public async Task An_earlier_event_lacks_a_new_required_member()
    {
        var first = await Builds.StartAsync(Build.Publishing<One.Filed>());
        await Builds.ClusterOf(first).Topics.PublishAsync("c", new One.Filed(One.Stage.InReview));

        await Builds.StartDeclaredAsync(Build.Publishing<Three.Filed>());

        var stored = await Cluster.Topics.ReadAsync("claims").SingleAsync();
        Assert.Equal(new(One.Stage.InReview) { Amount = 0 }, stored.DataAs<Three.Filed>());
    }

    [Fact]
    public async Task A_number_whose_removal_a_reader_has_declared_loads()
    {
        Build counting = new(services => services.AddAggregate<Three.Vote>());
        await StoreOf<Three.Vote>(await Builds.StartAsync(counting)).UpdateAsync("v", _ => [new Three.Cast([Three.Verdict.Maybe])]);
        await Builds.DeployAsync(counting with { Service = "audit" });

        var reader = await Builds.StartDeclaredAsync(new(services => services.AddAggregate<One.Vote>()) { Service = "audit" });

        Assert.Equal(new((One.Verdict)2), (await StoreOf<One.Vote>(reader).LoadAsync("v")).State);
    }

    [Theory]
    [InlineData("shop", "only a later build names")]
    [InlineData("audit", "only service 'shop' names")]
    public async Task A_number_that_only_another_build_names_fails_the_load_and_one_without_a_name_does_not(string reader, string cause)
    {
        var earlier = StoreOf<One.Vote>(await Builds.StartAsync(new(services => services.AddAggregate<One.Vote>()) { Service = reader }));
        var later = StoreOf<Three.Vote>(await Builds.StartAsync(new(services => services.AddAggregate<Three.Vote>())));

        await later.UpdateAsync("named", _ => [new Three.Cast([Three.Verdict.Maybe])]);
        await later.UpdateAsync("unnamed", _ => [new Three.Cast([(Three.Verdict)9])]);

        Assert.Contains(cause, (await Assert.ThrowsAsync<JsonException>(() => earlier.LoadAsync("named"))).Message);
        Assert.Equal(new((One.Verdict)9), (await earlier.LoadAsync("unnamed")).State);
    }

    private static IAggregateStore<T> StoreOf<T>(IHost host)
        where T : class => host.Services.GetRequiredService<IAggregateStore<T>>();

    private static Build Workflow<T>()
        where T : class, ITaskOrchestrator => new(services => services.AddWorkflows(tasks => tasks.AddOrchestrator<T>("Judge")));

    private static Build Entity<T>()
        where T : class, ITaskEntity => new(services => services.AddWorkflows(tasks => tasks.AddEntity<T>("till")));

    private static Build Waiting<T>() => new(services => services.AddWorkflows(tasks => tasks.AddOrchestratorFunc(
        "wait", async context => (await context.WaitUntilAsync<One.Vote, T?>("v", _ => true, _ => default, TimeSpan.Zero)).HasTimedOut)));

    private static Build Paying<TBill>() => new(services => services.AddWorkflows(tasks => tasks.AddOrchestratorFunc<TBill, string>(
        "pay", async (context, bill) => await context.WaitForExternalEvent<bool>("go") ? $"{bill}" : "")));

    /// <summary>Only a step has the type.</summary>
    private sealed class Judge<T> : TaskOrchestrator<int, bool>
    {
        public override async Task<bool> RunAsync(TaskOrchestrationContext context, int input) =>
            await context.UpdateAsync<One.Vote, T?>("v", _ => [], _ => default) is null;
    }

    private sealed class Till<TState, TInput> : TaskEntity<TState>
    {
        public TState Set(TInput input) => input is null ? default! : State;
    }

    private class ClosedException : Exception;

    private sealed class HolidayException : ClosedException;

    private sealed class InKebabCase() : JsonStringEnumConverter(JsonNamingPolicy.KebabCaseLower);

    private static class One
    {
        public enum Verdict { Yes, No }

        [Topic("tickets")]
        public interface ITicketEvent;

        public sealed record Opened(string Priority, int Seat, int Coupon) : ITicketEvent;

        public sealed record Viewed : ITicketEvent;

        public sealed record Ticket(Opened First)
        {
            public static Ticket Create(Opened first) => new(first);

            public Ticket Apply(Viewed next) => this;
        }

        public sealed record Bill(int Total);

        [JsonConverter(typeof(InKebabCase))]
        public enum Stage { New, InReview }

        [Topic("claims")]
        public sealed record Filed(Stage Stage);

        [Topic("votes")]
        public sealed record Cast(Verdict[] Verdicts);

        public sealed record Vote(Verdict First)
        {
            public static Vote Create(Cast cast) => new(cast.Verdicts[0]);
        }
    }

    private static class Two
    {
        public enum Verdict { Yes, Maybe, No }

        [Topic("tickets")]
        public sealed record Opened(string Seat, int Priority = 2, int Tip = 0);

        public sealed record Ticket(Opened First)
        {
            public static Ticket Create(Opened first) => new(first);
        }

        public sealed record Bill(int Amount);

        [JsonConverter(typeof(JsonStringEnumConverter))]
        public enum Stage { New, InReview }

        [Topic("claims")]
        public sealed record Filed(Stage Stage);
    }

    private static class Three
    {
        public enum Verdict { Yes, No, Maybe }

        [Topic("claims")]
        public sealed record Filed(One.Stage Stage)
        {
            public required int Amount { get; init; }
        }

        [Topic("votes")]
        public sealed record Cast(Verdict[] Verdicts);

        public sealed record Vote(Verdict First)
        {
            public static Vote Create(Cast cast) => new(cast.Verdicts[0]);
        }
    }
}
