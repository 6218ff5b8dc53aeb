using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

/// <summary>No worker is connected, so the instances stay where the commands put them.</summary>
[Collection(nameof(CommandLineNode))]
public sealed class WorkflowCommandTests(CommandLineNode shared)
{
    private const string Id = "shop/7 [ä]?";

    [Fact]
    public async Task An_instance_is_started_held_terminated_and_purged()
    {
        Assert.Equal(Id, (await OutputAsync("start", "Bill", "{\"total\": 7}", "--id", Id)).Trim());
        Assert.Contains("exists already", (await RunAsync("start", "Bill", "--id", Id)).Error);
        Assert.Contains("is signaled", await OutputAsync("signal", Id, "paid", "[1]"));
        Assert.Contains("is suspended", await OutputAsync("suspend", Id, "--reason", "a & b"));
        Assert.Contains(Id, await OutputAsync("list", "--status", "suspended", "--name", "Bill"));
        Assert.Contains("is resumed", await OutputAsync("resume", Id));
        Assert.Contains("nothing to retry", await OutputAsync("retry", Id));
        Assert.Contains("nothing to skip", await OutputAsync("skip", Id));
        Assert.Matches("(?s)items? waits? for a worker.*no worker accepts the workflow 'Bill'", await OutputAsync("workers"));
        Assert.DoesNotContain(Id, await OutputAsync("parked"));
        Assert.Contains("terminate it before", (await RunAsync("purge", Id)).Error);
        Assert.Contains("is terminated", await OutputAsync("terminate", Id, "--reason", "enough", "--recursive"));
        Assert.Matches("(?s)status +terminated.*input +\\{\"total\": ?7}.*output +\"enough\"", await OutputAsync("show", Id));
        Assert.Matches("terminated|ended", await OutputAsync("history", Id));
        Assert.Equal(1, (await RunAsync("rewind", Id)).ExitCode);
        Assert.Contains("is purged", await OutputAsync("purge", Id));
        Assert.Contains("does not exist", (await RunAsync("show", Id)).Error);
        Assert.Contains("does not exist", (await RunAsync("history", Id)).Error);
    }

    [Fact]
    public async Task A_tagged_instance_is_started_by_a_signal_counted_canceled_and_restarted()
    {
        Assert.Contains("cart-1 is started", await OutputAsync("start-or-signal", "Cart", "cart-1", "add", "1", "--tag", "shop=7"));
        Assert.Contains("cart-1 is signaled", await OutputAsync("start-or-signal", "Cart", "cart-1", "add"));
        Assert.Contains("exists already", (await RunAsync("restart", "cart-1")).Error);
        Assert.Contains("the filter tag is empty", (await RunAsync("cancel", "--tag", "shop=7", "--tag", "")).Error);
        Assert.Contains("canceled: 1 of 1", await OutputAsync("cancel", "--tag", "shop=7"));
        Assert.DoesNotContain("cart-1", await OutputAsync("restart", "cart-1", "--new-id"));
        Assert.Contains("cart-1", await OutputAsync("restart", "cart-1"));
        Assert.Equal("2", (await OutputAsync("count", "--tag", "shop", "--status", "pending", "--created-from", "1h")).Trim());
        Assert.Contains("or a duration", (await RunAsync("count", "--waited", "long")).Error);
        Assert.Contains("a priority must be", (await RunAsync("start", "Cart", "--tag", "actorcluster.priority=high")).Error);
        await OutputAsync("terminate", "--name", "Cart");
    }

    [Fact]
    public async Task A_limit_is_set_paused_listed_and_deleted()
    {
        Assert.Contains("at least one value", (await RunAsync("limit", "set", "activity", "Pay")).Error);
        Assert.Contains("activity or workflow", (await RunAsync("limit", "pause", "entity", "Pay")).Error);
        Assert.Contains("no connected worker offers it", await OutputAsync("limit", "set", "activity", "Pay", "--per-second", "0.5"));
        await OutputAsync("limit", "set", "activity", "pay", "--priority", "-3");
        await OutputAsync("limit", "pause", "activity", "Pay");
        Assert.Matches("activity +Pay +paused +0 +0 +per-second 0.5, priority -3", await OutputAsync("limit", "list"));
        await OutputAsync("limit", "delete", "activity", "Pay");
        Assert.DoesNotContain("Pay", await OutputAsync("limit", "list"));
    }

    [Fact]
    public async Task A_subscription_is_put_listed_and_deleted()
    {
        Assert.Contains("only a start takes", (await RunAsync("subscribe", "paid", "g", "Bill", "--signal", "--id-from-key")).Error);
        await OutputAsync("subscribe", "paid", "g", "Bill", "--signal", "--type", "card");
        Assert.Matches("paid +g +signal +Bill +card", await OutputAsync("subscriptions"));
        await OutputAsync("unsubscribe", "paid", "g");
        Assert.Contains("no workflow is subscribed", (await RunAsync("unsubscribe", "paid", "g")).Error);
    }

    private async Task<string> OutputAsync(params string[] arguments)
    {
        var run = await RunAsync(arguments);
        Assert.True(run.ExitCode == 0, run.Error);
        return run.Output;
    }

    private Task<ToolResult> RunAsync(params string[] arguments) =>
        CommandLine.RunAsync(["workflow", .. arguments, "-e", shared.Node.Client]);
}
