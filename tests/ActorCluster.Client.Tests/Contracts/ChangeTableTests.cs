using System.Text.Json;
using System.Text.RegularExpressions;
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
        ["Add a member"] = To(new AddedMember.OrderPlaced(1, Status.Paid, Note: "soon")),
        ["Remove a member"] = To(new RemovedMember.OrderPlaced(1, Status.Paid)),
        ["Rename a member with `[JsonPropertyName(\"old\")]`"] = To(new KeptMemberName.OrderPlaced(1, Status.Paid)),
        ["Rename a class with `[EventType(\"Old\")]`"] = To(new KeptClassName.Ordered(1, Status.Paid)),
        ["Remove an enum's last member"] = To(new RemovedLast.OrderPlaced(1, RemovedLast.Status.Paid)),
        ["Widen a member from `int` to `long`"] = To(new Widened.OrderPlaced(long.MaxValue, Status.Paid)),
        ["Append a member to an enum"] = To(new Appended.OrderPlaced(1, Appended.Status.Shipped)),
        ["Insert an enum member with a new number"] = To(new Numbered.OrderPlaced(1, Numbered.Status.Shipped)),
        ["Add an event class"] = To<AddedClass.IOrderEvent>(new AddedClass.OrderPaid()),
        ["Replace a class, with an [upcast](../reference/aggregates.md#change-an-event-class)"] = To(new Upcasted.OrderPriced("1 EUR")),
        ["Add a handler, with [`From`](consumers.md#a-new-group)"] =
            new(Earlier.And(Build.Of<First.OrderPlaced>("welcome", TopicStart.First).Add), "the group is new, and would get 1 old events"),
        ["Insert an enum member in the middle"] = Refused<Inserted.OrderPlaced>("orders/OrderPlaced.status: 2 was Canceled, is Shipped"),
        ["Rename an enum member"] = Refused<RenamedValue.OrderPlaced>("orders/OrderPlaced.status: 2 was Canceled, is Withdrawn"),
        ["Reuse the number of a removed enum member"] = Refused<Reused.OrderPlaced>("2 was Canceled, is Shipped") with
        {
            Between = Build.Of<RemovedLast.OrderPlaced>(),
        },
        ["Rename a member, even one with a default"] = Refused<RenamedMember.OrderPlaced>("currency goes, unit comes"),
        ["Change a member from `int` to `string`"] = Refused<Retyped.OrderPlaced>("total: int32 becomes string"),
        ["Rename a class"] = Refused<RenamedClass.Ordered>("orders: OrderPlaced goes, Ordered comes"),
        ["Rename a member of an activity's input"] =
            new(Build.Of<First.OrderPlaced>().And(ActivityWith<RenamedBill>), "activity charge:input: Total goes, Amount comes"),
        ["Rename a handler's group"] = new(Build.Of<First.OrderPlaced>("post"), "the group would be left without a consumer"),
        ["Rename the service"] = new(Earlier with { Service = "store" }, "belong to service 'shop'"),
    };

    public static TheoryData<string> Names => [.. Changes.Keys];

    [Fact]
    public void The_guide_has_these_twenty_changes_and_accepts_half_of_them()
    {
        Assert.Equal(Changes.Keys, ReadTable().Select(row => row[0]));
        Assert.Equal((20, 10), (Changes.Count, ReadTable().Count(row => row[1] == "Accepted")));
    }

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
        await (change.Between is null ? Task.CompletedTask : builds.DeployAsync(change.Between));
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

        var next = isRefused ? WithPrintedLine(change.Build, output) : change.Build;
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

    private static Build WithPrintedLine(Build build, string output)
    {
        var line = Regex.Match(output, @"service\.(AcceptChange|TakeOver)\((?:from: )?""([^""]+)""\)").Groups;
        var text = line[2].Value;
        return build with { Declare = service => _ = line[1].Value == "TakeOver" ? service.TakeOver(text) : service.AcceptChange(text) };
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
        return [.. lines.Where(line => line.StartsWith('|')).Skip(2).Select(line => line[1..].Split('|', StringSplitOptions.TrimEntries))];
    }

    private static void ActivityWith<TInput>(IServiceCollection services) =>
        services.AddWorkflows(tasks => tasks.AddActivityFunc<TInput, bool>("charge", (_, _) => true));

    private static Change To<TEvent>(TEvent newer) =>
        new(Build.Of<TEvent>().And(ActivityWith<Bill>), "stored members keep their meanings") { NewerEvent = newer };

    private static Change Refused<TEvent>(string finding) => new(Build.Of<TEvent>(), finding);

    private sealed record Change(Build Build, string Finding)
    {
        public object? NewerEvent { get; init; }

        public Build? Between { get; init; }
    }

    private sealed record Bill(int Total);

    private sealed record RenamedBill(int Amount);
}
