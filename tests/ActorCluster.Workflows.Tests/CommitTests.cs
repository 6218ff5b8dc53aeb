using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Commits;
using ActorCluster.Workflows.Values;
using DurableTask.Core.History;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.DurableTask.Converters;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

[Collection(nameof(WorkflowHost))]
public sealed class CommitTests(WorkflowHost host)
{
    [Fact]
    public async Task The_test_clock_runs_monthly_commits_with_the_applications_JSON()
    {
        var count = Tier.Pick(4, 24);
        var id = await host.StartAsync(async context =>
        {
            CommitResult? last = null;
            for (var month = 1; month <= count; month++)
            {
                await context.CreateTimer(TimeSpan.FromDays(30), default);
                last = await context.CommitAsync(new AtomicCommit()
                    .PutValue("invoice", new Invoice(month))
                    .Publish("invoices", NewEvent.Of("sent", "", new Invoice(month))));
            }

            return last!.Batches.Single().LastOffset;
        });

        await host.Clock.AdvanceAsync(TimeSpan.FromDays(100));
        Assert.Equal("""{"month_number":3}""", (await host.Cluster.Keys.GetAsync("invoice"))?.ValueAs<string>());
        await host.Clock.AdvanceAsync(TimeSpan.FromDays(30 * (count - 3)));

        Assert.Equal(count, (await host.GetAsync(id)).ReadOutputAs<long>());
        var months = await host.Cluster.Topics.ReadAsync("invoices").Select(each => each.DataAs<Invoice>()!.MonthNumber).ToListAsync();
        Assert.Equal(Enumerable.Range(1, count), months);
    }

    [Theory]
    [InlineData(ErrorCodes.Conflict)]
    [InlineData(ErrorCodes.Invalid)]
    public async Task A_refused_commit_changes_nothing_and_throws_as_it_does_outside_a_workflow(string code)
    {
        var id = await host.StartAsync(async context =>
        {
            var commit = new AtomicCommit().Put("refused", "1");
            try
            {
                await context.CommitAsync(code == ErrorCodes.Conflict ? commit.IfExists("missing") : commit.StartSaga("order", id: "1"));
                return "committed";
            }
            catch (ActorClusterException refusal)
            {
                return refusal.Code;
            }
        });

        Assert.Equal(code, (await host.GetAsync(id)).ReadOutputAs<string>());
        Assert.Null(await host.Cluster.Keys.GetAsync("refused"));
    }

    [Fact]
    public async Task The_history_keeps_a_commit_as_JSON()
    {
        var id = await host.StartAsync(context => context.CommitAsync(new AtomicCommit().Delete("a")));

        var history = await host.Client.GetOrchestrationHistoryAsync(id);

        Assert.Equal("""[{"delete":[{"key":"a"}]}]""", history.OfType<TaskScheduledEvent>().Single().Input);
    }

    [Fact]
    public void The_SDKs_own_converter_writes_a_commit_too()
    {
        object[] input = [new CommitInput(new AtomicCommit().Delete("a"))];

        Assert.Equal("""[{"delete":[{"key":"a"}]}]""", JsonDataConverter.Default.Serialize(input));
    }

    [Fact]
    public void An_activitys_input_is_checked_like_any_value()
    {
        var converter = new ClusterDataConverter(ValueSerializer.Default);

        Assert.Equal("""[{"MonthNumber":1}]""", converter.Serialize(new object[] { new Invoice(1) }));
        Assert.Throws<JsonException>(() => converter.Serialize(new object[] { "\ud800" }));
    }

    [Fact]
    public void The_plain_SDK_reads_the_inputs_of_commits_schedules_and_this_package()
    {
        var commit = new AtomicCommit().StartWorkflow("w", new Invoice(7)).Draft.ToRequest(ValueSerializer.Default);
        string?[] inputs =
        [
            commit.StartWorkflows[0].Input.ToStringUtf8(),
            ScheduleTarget.Workflow("w", new Invoice(7)).Input.ToString(),
            new ClusterDataConverter(ValueSerializer.Default).Serialize(new Invoice(7)),
        ];

        Assert.All(inputs, input => Assert.Equal(new Invoice(7), JsonDataConverter.Default.Deserialize<Invoice>(input)));
    }

    [Fact]
    public async Task A_host_without_a_cluster_is_told_what_to_add()
    {
        await using var services = new ServiceCollection().AddLogging().AddWorkflowClient().Services.BuildServiceProvider();

        var failure = Assert.Throws<InvalidOperationException>(services.GetRequiredService<DurableTaskClient>);

        Assert.Contains("AddActorClusterClient", failure.Message);
    }

    private static async Task<string> TryAsync(TaskOrchestrationContext context, AtomicCommit commit)
    {
        try
        {
            await context.CommitAsync(commit);
            return "committed";
        }
        catch (ActorClusterException refusal)
        {
            return $"{refusal.Code}: {refusal.Message}";
        }
    }

    private sealed record Invoice(int MonthNumber);

    private sealed record SeatsChanged(int By);

    private sealed class Seats
    {
        public int Free { get; private set; }

        public void Apply(SeatsChanged changed) =>
            Free += Free + changed.By >= 0 ? changed.By : throw new InvalidOperationException("overbooked");
    }

    private sealed class Ledger
    {
        public int Month { get; private set; }

        public void Apply(Invoice invoice) => Month = invoice.MonthNumber;
    }
}
