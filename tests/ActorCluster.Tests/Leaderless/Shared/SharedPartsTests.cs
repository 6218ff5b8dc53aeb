using ActorCluster.Core.Raft;
using ActorCluster.Shared;
using ActorCluster.Tests.ReadModels;
using Xunit;

namespace ActorCluster.Tests.Shared;

public sealed class SharedPartsTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_repaired_founder_that_reads_the_old_log_does_not_count_as_its_predecessor(bool isRepaired)
    {
        var settings = ModelBench.Read("");
        var id = isRepaired ? 7 : MemberInfo.FounderId(settings.Name);
        var parts = new SharedParts(settings, () => new Configuration([settings.Name]), () => id);
        Assert.Equal((isRepaired, !isRepaired), (parts.IsOutside, parts.Counts));
    }
}
