using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>With the defaults of 0.11, a failure in the background fails its test.</summary>
public sealed class ClockFailureTests
{
    [Theory]
    [InlineData("bug", 0, "workflow instance 'a' of 'flow' has failed")]
    [InlineData("ordinary", 0, null)]
    [InlineData("always", 10, "the handler of group 'greet' has failed at offset 1 of topic 'signups'")]
    [InlineData("always", 86_400, "last in attempt 10")]
    [InlineData("twice", 86_400, null)]
    [InlineData("unprocessable", 86_400, null)]
    public async Task The_clock_throws_only_for_undeclared_and_lasting_failures(string failure, int seconds, string? message)
    {
        await using var host = await FailAsync(failure);

        var thrown = await Record.ExceptionAsync(() => host.Clock.AdvanceAsync(TimeSpan.FromSeconds(seconds)));

        Assert.Equal(message is null ? null : typeof(UnexpectedFailureException), thrown?.GetType());
        Assert.Contains(message ?? "", thrown?.Message ?? "");
        Assert.Contains(message is null ? "" : "it broke", thrown?.Message ?? "");
        host.Clock.AllowsFailures = true;
        await host.Clock.SettleAsync();
    }

    private static async Task<ActorClusterTestHost> FailAsync(string failure)
    {
        var host = await ActorClusterTestHost.StartAsync(services => services
            .AddConsumer<Greet>("greet")
            .AddWorkflows(tasks => tasks.AddOrchestratorFunc(
                "flow", _ => Task.FromException(failure == "bug" ? new IOException("it broke") : new InvalidDataException("sold out"))))
            .AddOrdinaryOutcome<InvalidDataException>());
        await host.Cluster.CommitAsync(failure is "bug" or "ordinary"
            ? new AtomicCommit().StartWorkflow("flow", id: "a")
            : new AtomicCommit().Publish(failure, new SignedUp()));
        return host;
    }

    [Topic("signups")]
    private sealed record SignedUp;

    private sealed class Greet : ITopicHandler<SignedUp>
    {
        public Task HandleAsync(TopicEvent<SignedUp> signup, CancellationToken cancellationToken) => signup switch
        {
            { Key: "unprocessable" } => throw new UnprocessableEventException("no address"),
            { Key: "twice", Delivery: > 2 } => Task.CompletedTask,
            _ => throw new IOException("it broke"),
        };
    }
}
