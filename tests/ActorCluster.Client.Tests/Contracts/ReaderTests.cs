using ActorCluster.Client;
using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Tests.Events;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static ActorCluster.Tests.Client.Contracts.Orders;

namespace ActorCluster.Tests.Client.Contracts;

/// <summary>The shop publishes orders, and shipping reads them.</summary>
public sealed class ReaderTests(EventNode node) : InOwnSpace(node)
{
    private const string ReadsCurrency = "shipping reads OrderPlaced.currency of topic 'orders'";

    private static readonly Build Shop = Build.Publishing<First.OrderPlaced>();

    private static readonly Dictionary<string, Build> Changes = new()
    {
        [ReadsCurrency] = Build.Publishing<RemovedMember.OrderPlaced>(),
        ["shipping reads OrderPlaced.total of"] = Build.Publishing<Widened.OrderPlaced>(),
        ["shipping reads OrderPlaced.status (Canceled) of"] = Build.Publishing<Inserted.OrderPlaced>(),
        ["shipping reads OrderPlaced of"] = Build.Publishing<Upcasted.OrderPriced>(),
        ["shipping reads OrderPlaced of topic"] = Build.Publishing<Packed>(),
    };

    public static TheoryData<string> Findings => [.. Changes.Keys];

    [Theory]
    [MemberData(nameof(Findings))]
    public async Task No_declaration_lets_a_publisher_change_what_a_reader_reads(string finding)
    {
        await Builds.DeployAsync(Shop);
        await Builds.DeployAsync(Shipping<First.OrderPlaced>());

        var declared = Changes[finding].DeclaringAsIn(await Builds.RefusalOfAsync(Changes[finding]));

        Assert.Contains(finding, await Builds.RefusalOfAsync(declared));
        var (exitCode, output) = await Builds.CheckAsync(declared);
        Assert.True(exitCode == 1 && output.Contains(finding), output);
        await Builds.DeployAsync(Build.Publishing<AddedMember.OrderPlaced>());
    }

    [Fact]
    public async Task A_reader_counts_until_its_earlier_build_has_stopped_and_again_after_a_rollback()
    {
        await Builds.DeployAsync(Shop);
        var earlier = await Builds.StartAsync(Shipping<First.OrderPlaced>());
        await Eventually.HoldsAsync("it reports", async () => await FindAsync("shipping") is { Instances.Count: 1 });
        await (await Builds.StartDeclaredAsync(Shipping<RemovedMember.OrderPlaced>())).StopAsync();
        var shop = Changes[ReadsCurrency].DeclaringAsIn(await Builds.RefusalOfAsync(Changes[ReadsCurrency]));
        Assert.Contains(ReadsCurrency, await Builds.RefusalOfAsync(shop));

        await earlier.StopAsync();
        Assert.Equal(0, (await Builds.CheckAsync(shop)).ExitCode);

        await Builds.DeployAsync(Shipping<First.OrderPlaced>());
        Assert.Contains(ReadsCurrency, await Builds.RefusalOfAsync(shop));
        await Cluster.Calls.DeleteAsync("/v1/services/shipping", default);
        await Builds.DeployAsync(shop);
    }

    [Fact]
    public async Task A_reader_that_is_ahead_gets_a_warning_and_holds_no_publisher_back()
    {
        await Builds.DeployAsync(Shop);

        await Builds.DeployAsync(Shipping<AddedMember.OrderPlaced>());

        Assert.Single(Builds.Log.Lines, line => line.StartsWith("Warning", StringComparison.Ordinal) && line.Contains("OrderPlaced.note"));
        await Builds.DeployAsync(Build.Publishing<Appended.OrderPlaced>());
        var link = Assert.Single((await FindAsync("shipping"))!.Topics!);
        string[] shown = [link.Topic, .. link.Events, .. link.Publishers, .. link.Readers];
        Assert.Equal(["orders", "OrderPlaced", "shop", "shipping"], shown);
    }

    [Fact]
    public async Task A_publisher_s_rollback_starts_and_warns_of_what_a_reader_loses()
    {
        await Builds.DeployAsync(Shop);
        await Builds.DeployAsync(Build.Publishing<AddedMember.OrderPlaced>());
        await Builds.DeployAsync(Shipping<AddedMember.OrderPlaced>());

        await Builds.DeployAsync(Shop);

        var warning = Assert.Single(Builds.Log.Lines, line => line.Contains("shipping reads OrderPlaced.note"));
        Assert.StartsWith("Warning", warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_publisher_keeps_the_names_in_a_tuple_that_a_reader_reads()
    {
        await Builds.DeployAsync(Build.Publishing<NetFirst.Weighed>());
        await Builds.DeployAsync(Shipping<NetFirst.Weighed>());

        Assert.Contains("shipping reads Weighed.grams", await Builds.RefusalOfAsync(Build.Publishing<TareFirst.Weighed>()));
    }

    [Fact]
    public async Task One_reader_does_not_hold_back_another()
    {
        await Builds.DeployAsync(Shipping<First.OrderPlaced>());
        await Builds.DeployAsync(Build.Of<First.OrderPlaced>());

        var refusal = await Builds.RefusalOfAsync(Build.Of<RemovedMember.OrderPlaced>());

        Assert.DoesNotContain("shipping", refusal);
    }

    [Fact]
    public async Task Two_services_that_both_publish_and_read_can_declare_a_change()
    {
        await Builds.DeployAsync(Shop);
        await Builds.DeployAsync(Shipping<First.OrderPlaced>().And(Shop.Add));

        Assert.Contains(ReadsCurrency, await Builds.RefusalOfAsync(Changes[ReadsCurrency]));
        await Builds.StartDeclaredAsync(Changes[ReadsCurrency]);
    }

    [Fact]
    public async Task An_embedded_node_replaces_no_other_for_a_build_that_its_start_would_refuse()
    {
        await Builds.DeployAsync(Shop);
        await Builds.DeployAsync(Shipping<First.OrderPlaced>());
        Dictionary<string, string> histories = [];
        foreach (var service in new[] { "shop", "shipping" })
        {
            histories[service] = (await Cluster.Calls.GetAsync($"/v1/services/{service}/contract", default)).Read<StoredContract>().History;
        }

        Assert.Contains(ReadsCurrency, await RefusalOfAsync(Changes[ReadsCurrency]));
        Assert.Contains("TopicStart.Now", await RefusalOfAsync(Shop.And(Build.Of<First.OrderPlaced>().Add)));
        Assert.Null(await RefusalOfAsync(Shop.And(Build.Of<First.OrderPlaced>(from: TopicStart.Now).Add)));

        async Task<string?> RefusalOfAsync(Build build)
        {
            var approve = await Builds.Create(build).Services.GetRequiredService<ServiceContract>().PrepareApprovalAsync();
            return Record.Exception(() => approve(histories))?.Message;
        }
    }

    private static Build Shipping<TEvent>() => Build.Of<TEvent>("labels", TopicStart.First) with { Service = "shipping" };

    private async Task<ServiceReply?> FindAsync(string service) =>
        (await Cluster.Calls.GetAsync(ServiceList.Path, default)).Read<ServiceList>().Services
        .SingleOrDefault(each => each.Name == service);

    [Topic("parcels")]
    private sealed record Packed;

    private static class NetFirst
    {
        [Topic("scales")]
        public sealed record Weighed((int Net, int Tare) Grams);
    }

    private static class TareFirst
    {
        [Topic("scales")]
        public sealed record Weighed((int Tare, int Net) Grams);
    }
}
