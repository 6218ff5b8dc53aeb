using ActorCluster.Client;
using ActorCluster.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace ActorCluster.Tests.Client.Consumers;

public sealed class FilterRolloutTests : ConsumerTestBase
{
    private static readonly GroupSettings OnlyCredits = new() { Filter = new() { Types = [nameof(Credited)] } };

    public enum Tender
    {
        Card,
        Cash,
        Voucher,
    }

    [Fact]
    public async Task A_filter_that_was_removed_from_the_code_drops_nothing()
    {
        await using var node = await StartAsync();
        using var old = await JoinAsync<Recorder<Credited>>(node.Cluster, options => options.Group = OnlyCredits);
        await old.StopAsync();
        await node.Cluster.Topics.PublishAsync("t", "ann", new Debited(1));

        using var next = await JoinAsync<Both>(node.Cluster);
        await node.Cluster.Topics.PublishAsync("t", "ann", new Debited(2));
        await DrainedAsync(node.Cluster);

        Assert.Equal([new Debited(1), new Debited(2)], Handled);
        Assert.Equal(HealthStatus.Healthy, (await HealthAsync(next.Services)).Status);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_old_instance_that_restarts_drops_nothing_until_the_new_one_is_rolled_back(bool byFilter)
    {
        await using var node = await StartAsync();
        using var next = await JoinAsync<Both>(node.Cluster);
        using var old = await JoinAsync<Recorder<Credited>>(node.Cluster, options =>
        {
            options.Group = byFilter ? OnlyCredits : null;
            options.SkipOtherTypes = !byFilter;
        });
        await node.Cluster.Topics.PublishAsync("t", [.. Enumerable.Range(0, 16).Select(i => NewEvent.For($"k{i}", new Debited(i)))]);
        await DrainedAsync(node.Cluster);
        Assert.Equal(16, Handled.Count);

        await next.StopAsync();
        Handled.Clear();
        await node.Cluster.Topics.PublishAsync("t", [NewEvent.For("k", new Debited(1)), NewEvent.For("k", new Credited(2))]);
        await DrainedAsync(node.Cluster);

        Assert.Equal([new Credited(2)], Handled);
        Assert.Equal(0, (await node.Cluster.Topics.GetGroupAsync("t", "g"))!.DeadLetters);
    }

    [Fact]
    public async Task A_stored_filter_of_unknown_origin_is_reported_if_it_drops_a_handled_type()
    {
        await using var node = await StartAsync();
        await node.Cluster.Topics.ConfigureGroupAsync("t", "g", OnlyCredits);

        using var next = await JoinAsync<Both>(node.Cluster);

        await Eventually.HoldsAsync(
            "health names the type", async () => (await HealthAsync(next.Services)).Description?.Contains("drops Debited") == true);
        await Log.WaitForAsync("drops Debited");
    }

    [Theory]
    [InlineData("$.tender = 'Cash'", "Cash")]
    [InlineData("$.tender != 'Cash'", "Card Voucher")]
    [InlineData("$.Tender in ('Card', 'Voucher')", "Card Voucher")]
    [InlineData("$.tender >= 'Cash'", "Cash Voucher")]
    [InlineData("$.tender = 1", "Cash")]
    public async Task A_filter_on_the_name_of_an_enum_matches(string condition, string expected)
    {
        GroupSettings settings = new() { Filter = new() { Where = [condition] } };
        await using var host = await StartAsync(services =>
            services.AddConsumer<Recorder<Tendered>>("t", "g", options => options.Group = settings));
        await host.Cluster.Topics.UpdateGroupAsync("t", "loop", settings);
        await host.Cluster.Topics.PublishAsync("t", [.. Enum.GetValues<Tender>().Select(each => NewEvent.For("k", new Tendered(each)))]);
        await host.Clock.SettleAsync();

        Assert.Equal(expected, string.Join(' ', Handled.Cast<Tendered>().Select(each => each.Tender)));
        var first = await host.Cluster.Topics.ReceiveAsync("t", "loop").FirstAsync();
        Assert.Equal(Handled.First(), first.DataAs<Tendered>());
        Assert.Equal(HealthStatus.Healthy, (await HealthAsync(host.Services)).Status);
    }

    [Fact]
    public async Task A_name_that_no_enum_explains_is_refused_or_reported_once_events_have_numbers()
    {
        GroupSettings settings = new() { Filter = new() { Where = ["$.tender = 'Cheque'"] } };
        await using var host = await StartAsync(services =>
            services.AddConsumer<Recorder<Tendered>>("t", "g", options => options.Group = settings));
        await host.Cluster.Topics.PublishAsync("t", "k", new Tendered(Tender.Cash));

        var refused = await Assert.ThrowsAsync<ActorClusterException>(() => host.Cluster.Topics.UpdateGroupAsync("t", "h", settings));

        Assert.Equal(ErrorCodes.Invalid, refused.Code);
        Assert.Contains("never equals 'Cheque'", refused.Message);
        Assert.Contains("never equals 'Cheque'", (await HealthAsync(host.Services)).Description);
    }

    [Topic("t")]
    private sealed record Tendered(Tender Tender);
}
