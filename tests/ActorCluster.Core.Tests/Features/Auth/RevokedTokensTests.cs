using ActorCluster.Core.Auth;
using Xunit;

namespace ActorCluster.Core.Tests.Auth;

public sealed class RevokedTokensTests
{
    [Fact]
    public void A_revoked_token_stays_revoked_and_the_list_stays_short()
    {
        var random = new Random(1);
        var revoked = RevokedTokens.None;
        List<long> all = [];
        for (var logout = 0; logout < 5 * RevokedTokens.MaxListed; logout++)
        {
            all.Add(2 * random.Next(1, 10_000));
            revoked = revoked.With(all[^1]);

            Assert.All(all, token => Assert.True(revoked.Contains(token)));
            Assert.InRange(revoked.Later.Count, 1, RevokedTokens.MaxListed);
            Assert.False(revoked.Contains(all.Max() - 1));
        }
    }
}
