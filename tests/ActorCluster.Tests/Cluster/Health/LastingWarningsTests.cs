using ActorCluster.Health;
using Xunit;

namespace ActorCluster.Tests.Replication;

public sealed class LastingWarningsTests
{
    private readonly LastingWarnings _warnings = new();

    [Fact]
    public void A_lasting_warning_is_logged_once_although_its_count_changes()
    {
        var logged = Enumerable.Range(1, 20).SelectMany(count => _warnings.Check([$"{count} sagas are stuck"]));
        Assert.Equal([$"{LastingWarnings.ChecksUntilLogged} sagas are stuck"], logged.ToList());
    }

    [Fact]
    public void A_passing_warning_is_not_logged() =>
        Assert.Empty(Enumerable.Range(0, 20).SelectMany(check => _warnings.Check(check % 2 == 0 ? ["no leader"] : [])).ToList());

    [Fact]
    public void Each_problem_is_logged_again_when_it_returns()
    {
        string[] both = ["read model m1 stands still", "read model m2 stands still"];
        var logged = Enumerable.Range(0, 20).SelectMany(check => _warnings.Check(check == 10 ? [] : both));
        Assert.Equal([.. both, .. both], logged.ToList());
    }
}
