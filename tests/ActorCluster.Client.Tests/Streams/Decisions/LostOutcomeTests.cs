using ActorCluster.Client;
using ActorCluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Decisions;

/// <summary>The rare ends of a decision, at which its events could be lost or doubled.</summary>
public sealed class LostOutcomeTests : ProductHost
{
    private int _runs;

    [Fact]
    public async Task A_handler_that_loses_a_hundred_races_gets_its_event_again_and_uses_no_attempt()
    {
        using var other = NewInstance();
        var lastRace = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Script = async wish =>
        {
            await wish.Commit.UpdateAsync("cup", Product.Add(1000));
            if (Interlocked.Increment(ref _runs) <= 100)
            {
                await other.Streams.Of<Product>().UpdateAsync("cup", $"race {_runs}", Product.Add(1));
            }

            if (_runs == 100)
            {
                lastRace.SetResult();
            }
        };
        await Cluster.Topics.PublishAsync("1", new Wished("cup"));

        // A clock that skipped during the races would end the handler's time.
        await lastRace.Task;
        await Eventually.HoldsAsync("the event is settled", async () =>
        {
            await Host.Clock.AdvanceAsync(TimeSpan.FromSeconds(6));
            return await Cluster.Topics.GetGroupAsync("wishes", "wishes") is { Lag: 0, Position: > 0 };
        });

        Assert.Equal((101, 1100), (_runs, await LeftAsync("cup")));
    }

    [Fact]
    public async Task A_conflict_after_a_lost_response_is_an_unknown_outcome_and_nothing_is_decided_again()
    {
        var commits = 0;
        using var client = new RecordedRequests(Host) { Responding = LoseFirstCommitAsync }.NewClient();

        await Assert.ThrowsAsync<OutcomeUnknownException>(() => client.CommitAsync(commit =>
        {
            _runs++;
            return commit.Put("added", "cup").UpdateAsync("cup", Product.Add(1));
        }));

        Assert.Equal((1, 1), (_runs, await LeftAsync("cup")));

        // The topic forgets the commit's message IDs before its second copy comes.
        async Task LoseFirstCommitAsync(string name)
        {
            if (name == "Commit" && ++commits == 1)
            {
                await Host.Clock.AdvanceAsync(TimeSpan.FromHours(1));
                await AddElsewhereAsync(("plate", 1));
                throw new IOException("the response is lost");
            }
        }
    }

    [Fact]
    public async Task Decided_events_get_the_headers_of_the_moment_at_which_they_are_decided()
    {
        var user = "ann";
        using var client = Host.Services.GetRequiredService<ClusterNode>().CreateClient();
        client.AddEventHeaders(headers => headers["user"] = user);

        await client.Streams.Of<Product>().UpdateAsync("cup", Product.Add(1));
        await client.CommitAsync(async commit =>
        {
            user = "bob";
            await commit.UpdateAsync("cup", Product.Add(1));
            user = "cy";
        });

        var users = Cluster.Streams.ReadAsync("products", "cup").Select(each => each.Headers.GetValueOrDefault("user"));
        Assert.Equal(["ann", "bob"], await users.ToListAsync());
    }
}
