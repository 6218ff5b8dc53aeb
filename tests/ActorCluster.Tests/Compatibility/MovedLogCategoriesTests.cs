using ActorCluster.Hosting;
using ActorCluster.Replication.Roles;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Compatibility;

public sealed class MovedLogCategoriesTests
{
    [Fact]
    public void A_filter_for_an_earlier_category_applies_unless_the_current_one_has_a_filter()
    {
        using var services = new ServiceCollection().AddActorCluster().AddLogging(logging => logging
            .AddProvider(new RecordedLog())
            .AddFilter("ActorCluster.Replication.Roles.FollowerActor", LogLevel.Warning)
            .AddFilter("ActorCluster.Replication.FollowerActor", LogLevel.None)
            .AddFilter("ActorCluster.Replication.LeaderActor", LogLevel.None)).BuildServiceProvider();

        Assert.False(Warns<LeaderActor>());
        Assert.True(Warns<FollowerActor>());
        Assert.True(Warns<CandidateActor>());

        bool Warns<T>() => services.GetRequiredService<ILogger<T>>().IsEnabled(LogLevel.Warning);
    }
}
