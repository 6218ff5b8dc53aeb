using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Hosting;
using ActorCluster.Events;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using GroupPosition = ActorCluster.Core.Events.GroupPosition;

namespace ActorCluster.Tests.Client.Consumers;

/// <summary>A dead letter holds back the later events of its key.</summary>
public sealed class KeyOrderTests : ConsumerTestBase
{
    private volatile bool _isBroken = true;

    [Theory]
    [InlineData("no settings", "3 1 2")]
    [InlineData("other settings", "3 1 2")]
    [InlineData("opted out", "2 3 1")]
    public async Task A_redriven_event_comes_before_the_later_events_of_its_key(string settings, string order)
    {
        await using var host = await StartWithDeadLetterAsync(settings switch
        {
            "other settings" => new() { MaxAttempts = 3 },
            "opted out" => new() { BlockKey = false },
            _ => null,
        });

        _isBroken = false;
        await host.Cluster.Topics.RedriveAsync("t", "g");
        await host.Clock.SettleAsync();

        Assert.Equal(order, string.Join(' ', Handled));
    }

    [Fact]
    public async Task The_status_counts_the_waiting_events_and_the_consumer_has_no_work_until_a_discard()
    {
        await using var host = await StartWithDeadLetterAsync(settings: null);
        var replica = host.Services.GetRequiredService<ClusterNode>().Replica;
        var consumer = host.Services.GetRequiredService<HostedConsumers>().All[0];

        Assert.True(await host.Cluster.Topics.GetGroupAsync("t", "g") is { Lag: 2, DeadLetters: 1, BlockedKeys: 1, Waiting: 1 });
        Assert.Contains(replica.Warnings(withCauses: true), text => text.StartsWith("Group g of t has 1 dead letter, and 1 event"));
        Assert.False(await consumer.HasWorkAsync(default));

        await host.Cluster.Topics.RedriveAsync("t", "g", discard: true);
        await host.Clock.SettleAsync();

        Assert.Equal([3, 2], Handled);

        // The instance's own warning names the dead letter until its next report.
        Assert.DoesNotContain(replica.Warnings(withCauses: true), text => text.StartsWith("Group g of t"));
    }

    [Theory]
    [InlineData(49_998, false)]
    [InlineData(49_999, true)]
    public void The_status_warns_at_half_of_the_events_that_a_group_can_hold(int waiting, bool warns)
    {
        GroupPosition[] groups = [new("t", "g", default) { DeadLetters = 1, BlockedKeys = 1, Waiting = waiting }];

        var warning = Assert.Single(EventMonitoring.DeadLetterConcerns(groups)).Text;

        Assert.Equal(warns, warning.Contains("at least half of the 100,000 blocked events"));
        Assert.Contains($"{waiting % 1000} events wait behind", warning);
    }

    [Fact]
    public async Task A_consumer_with_only_its_own_permissions_creates_and_changes_its_group_but_sets_nothing_else()
    {
        await using var local = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory().FullName, [new("n1")], "");
        await using var listener = await ClientListener.StartAsync(local.Nodes[0]);
        var endpoints = $"{local.Nodes[0].Settings.Self.Client}";
        using var open = new ActorClusterClient(endpoints);
        await open.Topics.PublishAsync("t", "ann", new Debited(5));
        foreach (var name in new[] { "root", "app" })
        {
            await open.Auth.AddUserAsync(name, "pw");
            await open.Auth.AddRoleAsync(name);
            await open.Auth.GrantRoleAsync(name, name);
        }

        await open.Auth.GrantPermissionAsync("app", new(PermittedAccess.Read, "+topics/t"));
        await open.Auth.GrantPermissionAsync("app", new(PermittedAccess.ReadWrite, "+groups/t/g"));
        await open.Auth.EnableAsync();
        using var root = new ActorClusterClient(new ActorClusterClientOptions { Endpoints = endpoints, User = "root", Password = "pw" });
        using var app = new ActorClusterClient(new ActorClusterClientOptions { Endpoints = endpoints, User = "app", Password = "pw" });

        await DeployAsync();
        Assert.True(await root.Topics.GetGroupAsync("t", "g") is { Position: 1, Options.BlockKey: true });
        Assert.Empty(Handled);

        // An earlier release has left its groups like this.
        await root.Topics.ConfigureGroupAsync("t", "g", new() { MaxAttempts = 4 });
        await DeployAsync();
        Assert.True(await root.Topics.GetGroupAsync("t", "g") is { Options: { BlockKey: true, MaxAttempts: 4 } });

        await AssertDeniedAsync("g", new() { BlockKey = true, MaxAttempts = 1 });
        await AssertDeniedAsync("g", new() { BlockKey = false });
        await AssertDeniedAsync("other", new() { BlockKey = true });

        async Task DeployAsync()
        {
            using var worker = await JoinAsync<Both>(app, options => options.From = TopicStart.Now);
            await worker.StopAsync();
        }

        async Task AssertDeniedAsync(string group, GroupSettings settings)
        {
            var refusal = await Assert.ThrowsAsync<ActorClusterException>(() => app.Topics.UpdateGroupAsync("t", group, settings));
            Assert.Equal(ErrorCodes.PermissionDenied, refusal.Code);
        }
    }

    /// <summary>Event 1 is a dead letter, event 2 has the same key, and event 3 has another.</summary>
    private async Task<ActorClusterTestHost> StartWithDeadLetterAsync(GroupSettings? settings)
    {
        var host = await StartAsync(services => ScriptedHandler.Add(services, HandleAsync, options => options.Group = settings));
        await host.Cluster.Topics.PublishAsync("t", [NewEvent.Of("", "ann", 1), NewEvent.Of("", "ann", 2), NewEvent.Of("", "bob", 3)]);
        await host.Clock.SettleAsync();
        return host;
    }

    private Task HandleAsync(TopicEvent<int> received, CancellationToken cancellation)
    {
        if (_isBroken && received.Data == 1)
        {
            throw new UnprocessableEventException("unknown street");
        }

        Handled.Enqueue(received.Data);
        return Task.CompletedTask;
    }
}
