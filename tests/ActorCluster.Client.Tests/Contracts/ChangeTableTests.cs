using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Tests.Events;
using ActorCluster.Workflows;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static ActorCluster.Tests.Client.Contracts.Orders;

namespace ActorCluster.Tests.Client.Contracts;

/// <summary>Deploys each change in the table of the guide, in a space of its own.</summary>
public sealed class ChangeTableTests(EventNode node) : IClassFixture<EventNode>
{
    private static readonly Build Earlier = Build.Of<First.OrderPlaced>().And(ActivityWith<Bill>);

    private static readonly Dictionary<string, Change> Changes = new()
    {
        ["Add a member that is nullable or has a default"] = To(new AddedMember.OrderPlaced(1, Status.Paid, Note: "soon")),
        ["Rename a member with `[JsonPropertyName(\"old\")]`"] = To(new KeptMemberName.OrderPlaced(1, Status.Paid)),
        ["Rename a class with `[EventType(\"Old\")]`"] = To(new KeptClassName.Ordered(1, Status.Paid)),
        ["Widen a member, such as from `int` to `long`"] = To(new Widened.OrderPlaced(long.MaxValue, Status.Paid)),
        ["Add an enum member with a new number"] = To(new Appended.OrderPlaced(1, Appended.Status.Shipped)),
        ["Add a class, or replace one with an [upcast](../reference/aggregates.md#change-an-event-class)"] =
            To(new Upcasted.OrderPriced("1 EUR")),
        ["Remove, rename or retype a member"] = Refused<RenamedMember.OrderPlaced>("orders/OrderPlaced.currency is removed"),
        ["Insert, rename or remove an enum member"] = Refused<Inserted.OrderPlaced>("2 was Canceled, is Shipped"),
        ["Rename a handler's group"] = new(Build.Of<First.OrderPlaced>("post"), "the group would be left without a consumer"),
        ["Rename the service"] = new(Earlier with { Service = "store" }, "belong to service 'shop'"),
    };

    public static TheoryData<string> Names => [.. Changes.Keys];

    [Fact]
    public void The_guide_has_these_changes() => Assert.Equal(Changes.Keys, ReadTable().Select(row => row[0]));

    [Theory]
    [MemberData(nameof(Names))]
    public async Task A_change_has_the_result_that_the_guide_gives(string name)
    {
        var row = ReadTable().Single(each => each[0] == name);
        var change = Changes[name];
        var space = $"s{Changes.Keys.ToList().IndexOf(name)}";
        await node.Client.Spaces.CreateAsync(space);
        var cluster = node.Client.InSpace(space);
        using var builds = new Builds($"Endpoints={node.Node.Settings.Self.Client};Space={space}");
        await builds.DeployAsync(Earlier);
        var isRefused = row[1].StartsWith("Refused", StringComparison.Ordinal);
        await (isRefused ? Task.CompletedTask : cluster.Topics.PublishAsync("o1", new First.OrderPlaced(1, Status.Canceled)));

        var (exitCode, output) = await builds.CheckAsync(change.Build);

        Assert.True(exitCode == (isRefused ? 1 : 0) && output.Contains(change.Finding), output);
        Assert.True(row[1] != "Accepted" || !output.Contains("  note  "), output);
        if (row[1] == "Refused")
        {
            var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => builds.StartAsync(change.Build));
            Assert.Contains(name == "Rename the service" ? "belongs to service 'shop'" : change.Finding, refusal.Message);
        }

        var next = isRefused ? change.Build.DeclaringAsIn(output) : change.Build;
        await AssertPassesAsync(builds, next);
        await AssertPassesAsync(builds, change.Build);
        await (change.Build.Service == Earlier.Service ? AssertPassesAsync(builds, Earlier) : Task.CompletedTask);
        if (change.NewerEvent is not null)
        {
            await cluster.Topics.PublishAsync("o2", change.NewerEvent);
            var newer = await cluster.Topics.ReadAsync("orders", TopicStart.Offset(2)).SingleAsync();
            Assert.Equal(row[2] == "Yes", CanEarlierBuildRead(newer));
        }
    }

    private static async Task AssertPassesAsync(Builds builds, Build build)
    {
        var (exitCode, output) = await builds.CheckAsync(build);
        Assert.True(exitCode == 0, output);
        await builds.DeployAsync(build);
    }

    private static bool CanEarlierBuildRead(Event newer)
    {
        try
        {
            return newer.DataAs<First.OrderPlaced>() is { Total: 1 } read && Enum.IsDefined(read.Status);
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static List<string[]> ReadTable()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "ActorCluster.sln")))
        {
            folder = folder.Parent!;
        }

        var lines = File.ReadLines(Path.Combine(folder.FullName, "src/docs/guides/changing-events.md"));
        var rows = lines.SkipWhile(line => !line.StartsWith('|')).Skip(2).TakeWhile(line => line.StartsWith('|'));
        return [.. rows.Select(line => line[1..].Split('|', StringSplitOptions.TrimEntries))];
    }

    private static void ActivityWith<TInput>(IServiceCollection services) =>
        services.AddWorkflows(tasks => tasks.AddActivityFunc<TInput, bool>("charge", (_, _) => true));

    private static Change To<TEvent>(TEvent newer) =>
        new(Build.Of<TEvent>().And(ActivityWith<Bill>), "stored members keep their meanings") { NewerEvent = newer };

    private static Change Refused<TEvent>(string finding) => new(Build.Of<TEvent>(), finding);

    private sealed record Change(Build Build, string Finding)
    {
        public object? NewerEvent { get; init; }
    }

    private sealed record Bill(int Total);
}
