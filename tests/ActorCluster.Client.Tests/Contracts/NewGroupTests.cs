using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Tests.Events;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Client.Contracts;

/// <summary>A group that is new to a service says where it starts.</summary>
public sealed class NewGroupTests(EventNode node) : IClassFixture<EventNode>, IAsyncLifetime
{
    private readonly string _space = $"s{Guid.NewGuid():N}"[..12];
    private readonly ConcurrentQueue<string> _mailed = [];
    private Builds _builds = null!;

    private ITopicsClient Topics => node.Client.InSpace(_space).Topics;

    public async Task InitializeAsync()
    {
        await node.Client.Spaces.CreateAsync(_space);
        _builds = new($"Endpoints={node.Node.Settings.Self.Client};Space={_space}");
    }

    public Task DisposeAsync()
    {
        _builds.Dispose();
        return Task.CompletedTask;
    }

    [Fact]
    public async Task A_renamed_group_fails_the_start_and_the_check_with_both_lines_and_its_old_name()
    {
        await DeployFirstBuildAsync();

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => _builds.StartAsync(With("welcome")));
        var (exitCode, output) = await _builds.CheckAsync(With("welcome"));

        Assert.Equal(1, exitCode);
        foreach (var text in new[] { refusal.Message, output })
        {
            Assert.Contains("group 'welcome' of topic 'signups' is new to service 'shop'", text);
            Assert.Contains("options.From = TopicStart.Now", text);
            Assert.Contains("options.From = TopicStart.First", text);
            Assert.Contains("keep its old name, and then goes on where it was: \"mail\"", text);
        }

        Assert.Null(await Topics.GetGroupAsync("signups", "welcome"));
        Assert.Equal(["ann"], _mailed);
    }

    [Theory]
    [InlineData("now", "bob")]
    [InlineData("first", "ann bob")]
    [InlineData("development", "ann bob")]
    [InlineData("created by an operator", "bob")]
    public async Task A_new_group_starts_where_it_is_told_and_needs_no_start_afterwards(string way, string mailed)
    {
        await DeployFirstBuildAsync();
        _mailed.Clear();
        await (way == "created by an operator" ? Topics.ConfigureGroupAsync("signups", "new", new(), TopicStart.Now) : Task.CompletedTask);

        await _builds.DeployAsync(way switch
        {
            "now" => With("new", TopicStart.Now),
            "first" => With("new", TopicStart.First),
            "development" => With("new") with { Environment = Environments.Development },
            _ => With("new"),
        });

        await Topics.PublishAsync("bob", new SignedUp());
        await RunUntilDoneAsync(With("new"), Topics, "new");
        Assert.Equal(mailed, string.Join(' ', _mailed));
    }

    [Fact]
    public async Task A_new_group_is_refused_for_the_events_of_any_tenant_but_a_known_one_serves_a_new_space()
    {
        var pattern = $"{_space}-*";
        await node.Client.Spaces.CreateAsync($"{_space}-a");
        await _builds.DeployAsync(With("mail", spaces: pattern));
        await _builds.DeployAsync(With("early", spaces: pattern));
        await node.Client.Spaces.CreateAsync($"{_space}-b");
        var tenant = node.Client.InSpace($"{_space}-b").Topics;
        await tenant.PublishAsync("ann", new SignedUp());

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => _builds.StartAsync(With("late", spaces: pattern)));
        await RunUntilDoneAsync(With("mail", spaces: pattern), tenant, "mail");

        Assert.Contains("group 'late' of topic 'signups' is new to service 'shop', and the topic has events", refusal.Message);
        Assert.Equal(["ann"], _mailed);
    }

    /// <summary>A service's first build gets the past without saying so.</summary>
    private async Task DeployFirstBuildAsync()
    {
        await Topics.PublishAsync("ann", new SignedUp());
        await RunUntilDoneAsync(With("mail"), Topics, "mail");
    }

    private async Task RunUntilDoneAsync(Build build, ITopicsClient topics, string group)
    {
        using var host = await _builds.StartAsync(build);
        await Eventually.HoldsAsync("the group is done", async () => await topics.GetGroupAsync("signups", group) is { Lag: 0 });
        await host.StopAsync();
    }

    private Build With(string group, TopicStart? from = null, string? spaces = null) => new(services => services
        .AddSingleton(_mailed)
        .AddConsumer<Mail>(group, options => (options.From, options.Spaces) = (from, spaces)));

    [Topic("signups")]
    private sealed record SignedUp;

    private sealed class Mail(ConcurrentQueue<string> mailed) : ITopicHandler<SignedUp>
    {
        public Task HandleAsync(TopicEvent<SignedUp> received, CancellationToken cancellationToken)
        {
            mailed.Enqueue(received.Key);
            return Task.CompletedTask;
        }
    }
}
