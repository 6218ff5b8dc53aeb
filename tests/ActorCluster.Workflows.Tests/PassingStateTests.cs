using ActorCluster.Client;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>Which states a wait sees, and what it refuses.</summary>
public sealed class PassingStateTests : WaitDeployments
{
    [Theory]
    [InlineData(BeginsWith.Defaults0)]
    [InlineData(BeginsWith.Today)]
    public async Task The_first_state_that_meets_the_condition_counts_although_it_does_not_last(BeginsWith defaults)
    {
        await AppendAsync("tea", 20, -19);
        await BeginAsync(AwaitTenAsync, defaults);

        await AppendAsync("tea", 1, 9, 1, -12);

        Assert.Equal(("11", 3), ((await EndAsync()).ReadOutputAs<string>(), Looks));
    }

    [Fact]
    public async Task A_state_that_passes_while_the_worker_is_down_counts_even_behind_a_snapshot_and_the_deadline()
    {
        var worker = await BeginAsync(AwaitTenAsync);
        await FillAsync(1);
        await worker.StopAsync();
        await AppendAsync("tea", 10, -10);
        await AppendAsync("tea", [.. Enumerable.Repeat(-1, 1200)]);
        await AppendAsync("tea", -1);
        await AppendAsync("tea", -1);
        await Clock.AdvanceAsync(5 * Day);

        await DeployAsync(AwaitTenAsync);

        Assert.Equal("11", (await EndAsync()).ReadOutputAs<string>());
    }

    [Fact]
    [Long]
    public async Task An_erasure_counts_although_the_stream_has_begun_again()
    {
        await AppendAsync("tea", 1);
        var worker = await BeginAsync(AwaitErasureAsync);
        await worker.StopAsync();
        await Cluster.Streams.EraseAsync("shelves", "tea");
        await AppendAsync("tea", 1);

        await DeployAsync(AwaitErasureAsync);

        Assert.True((await EndAsync()).ReadOutputAs<bool>());

        static Task<bool> AwaitErasureAsync(TaskOrchestrationContext context) =>
            context.WaitUntilAsync<Shelf>("tea", each => each is null, Day);
    }

    [Theory]
    [InlineData("publish")]
    [InlineData("delayed")]
    [InlineData("configured")]
    [Long]
    public async Task The_first_event_of_a_topic_wakes_a_wait_whoever_publishes_it(string way)
    {
        await BeginAsync(AwaitTenAsync);
        await using var outside = Node.CreateClient();
        await (way == "configured" ? outside.Topics.ConfigureAsync("shelves", new()) : Task.CompletedTask);

        await (way == "delayed"
            ? outside.CommitAsync(new AtomicCommit().PublishLater("tea", new Filled(10), TimeSpan.FromHours(1)))
            : (Task)outside.Topics.PublishAsync("tea", new Filled(10)));
        await Clock.AdvanceAsync(TimeSpan.FromHours(2));

        Assert.Equal("10", (await EndAsync()).ReadOutputAs<string>());
    }

    [Fact]
    public async Task A_plain_publish_before_the_wait_counts_too()
    {
        await using var outside = Node.CreateClient();
        await outside.Topics.PublishAsync("tea", new Filled(10));

        await BeginAsync(AwaitTenAsync);

        Assert.Equal("10", (await Client.GetInstanceAsync("a", getInputsAndOutputs: true))!.ReadOutputAs<string>());
    }

    [Fact]
    [Long]
    public async Task A_topic_that_cannot_be_indexed_is_a_problem_that_says_why()
    {
        await using var outside = Node.CreateClient();
        await outside.Topics.ConfigureAsync("shelves", new() { MaxEvents = 100 });
        await outside.Topics.PublishAsync("tea", new Filled(10));
        await BeginAsync(AwaitTenAsync);

        await Clock.AdvanceAsync(TimeSpan.FromHours(1));

        await ProblemAsync(WaitProblem.Parked);
        await Log.WaitForAsync("could not add an index");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Long]
    public async Task A_request_waits_for_a_first_event_from_a_plain_publish(bool isPublishedBefore)
    {
        await using var outside = Node.CreateClient();
        var hasLooked = new TaskCompletionSource();
        await (isPublishedBefore ? outside.Topics.PublishAsync("tea", new Filled(10)) : Task.CompletedTask);

        var waiting = Cluster.Streams.Of<Shelf>().WaitUntilAsync("tea", IsFull, Day);
        await Task.WhenAny(hasLooked.Task, waiting);
        await (isPublishedBefore ? Task.CompletedTask : outside.Topics.PublishAsync("tea", new Filled(10)));

        Assert.Equal(10, (await waiting)!.State!.Left);

        bool IsFull(Shelf? shelf)
        {
            hasLooked.TrySetResult();
            return HasTen(shelf);
        }
    }

    [Theory]
    [InlineData("time")]
    [InlineData("guid")]
    [InlineData("step")]
    public async Task A_condition_that_uses_the_context_waits_for_a_fix(string use)
    {
        await BeginAsync(context => context.WaitUntilAsync<Shelf>("tea", _ => use switch
        {
            "time" => context.CurrentUtcDateTime > DateTime.MaxValue.AddDays(-1),
            "guid" => context.NewGuid() == Guid.Empty,
            _ => context.CallActivityAsync<bool>("step", "look").IsCompleted,
        }, Day));

        Assert.Contains("has used the workflow's context", await ProblemAsync(WaitProblem.Stalled));
    }

    [Fact]
    public async Task A_deadline_without_a_kind_waits_for_a_fix()
    {
        var broken = await BeginAsync(context => AwaitUntilAsync(context, DateTimeKind.Unspecified));
        Assert.Contains("is neither in UTC nor local", await ProblemAsync(WaitProblem.Stalled));
        await broken.StopAsync();

        await DeployAsync(context => AwaitUntilAsync(context, DateTimeKind.Utc));
        await Clock.AdvanceAsync(2 * Day);

        Assert.False((await EndAsync()).ReadOutputAs<bool>());

        Task<bool> AwaitUntilAsync(TaskOrchestrationContext context, DateTimeKind kind) =>
            context.WaitUntilAsync<Shelf>("tea", HasTen, DateTime.SpecifyKind(context.CurrentUtcDateTime + Day, kind));
    }

    [Fact]
    [Long]
    public async Task A_state_that_is_forgotten_during_its_look_is_not_recorded()
    {
        await AppendAsync("tea", 4711);

        await BeginAsync(async context => $"{await context.WaitUntilAsync<Shelf, int>("tea", ForgetsOnce, shelf => shelf!.Left, Day)}");
        await Clock.AdvanceAsync(2 * Day);

        Assert.Equal("timed out", (await EndAsync()).ReadOutputAs<string>());

        bool ForgetsOnce(Shelf? shelf) => shelf is not null && Cluster.Streams.Of<Shelf>().ForgetAsync("tea").Wait(TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task One_turn_looks_for_all_waiters_of_a_stream_and_each_ends_at_its_own_state()
    {
        const int Waiters = 30;
        var replays = 0;
        await DeployAsync(context =>
        {
            Interlocked.Increment(ref replays);
            var wanted = 100 + int.Parse(context.InstanceId);
            return context.WaitUntilAsync<Basket, int>("tea", basket => basket?.TakeAll() >= wanted, basket => basket!.Total);
        });
        await Task.WhenAll(Enumerable.Range(0, Waiters).Select(number => StartAsync($"{number}")));
        await FillAsync(1);
        var (entries, before) = (await EntriesAsync(), replays);

        await FillAsync(1);

        Assert.Equal(1, replays - before);
        Assert.InRange(await EntriesAsync() - entries, 3, 5);
        await AppendAsync("tea", 107, 100, -200);
        for (var number = 0; number < Waiters; number++)
        {
            Assert.Equal(number < 10 ? 109 : 209, (await EndAsync($"{number}")).ReadOutputAs<int>());
        }
    }

    private async Task<string> AwaitTenAsync(TaskOrchestrationContext context) =>
        $"{await context.WaitUntilAsync<Shelf, int>("tea", HasTen, shelf => shelf!.Left, 3 * Day)}";

    /// <summary>Its condition changes it, which no other condition may notice.</summary>
    private sealed class Basket
    {
        public List<int> Units { get; set; } = [];

        public int Total { get; set; }

        public void Apply(Filled filled)
        {
            Units.Add(filled.Units);
            Total += filled.Units;
        }

        public int TakeAll()
        {
            var sum = Units.Sum();
            Units.Clear();
            return sum;
        }
    }
}
