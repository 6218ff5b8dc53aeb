using ActorCluster.Core.Kv;
using Xunit;

namespace ActorCluster.Core.Tests.Kv;

public sealed class LeaseDeadlinesTests
{
    [Theory]
    [InlineData(5, 4, 9)]
    [InlineData(60, 30, 60)]
    [InlineData(60, 55, 65)]
    [InlineData(60, 500, 510)]
    public void An_election_gives_time_to_renew_and_does_not_start_a_long_lease_anew(long ttl, long electedAt, long endsAt)
    {
        var deadlines = new LeaseDeadlines();
        deadlines.Applied(new LeaseResult([new KeyLease(1, ttl, 1)], HaveEnded: false), TimeSpan.Zero);
        deadlines.Elected(TimeSpan.FromSeconds(electedAt));
        Assert.Empty(deadlines.Due(TimeSpan.FromSeconds(endsAt)));
        Assert.Single(deadlines.Due(TimeSpan.FromSeconds(endsAt + 1)));
    }
}
