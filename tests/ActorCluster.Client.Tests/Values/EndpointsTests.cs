using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client.Values;

public sealed class EndpointsTests
{
    [Theory]
    [InlineData("Endpoints=n1:2379;User=shop;Password=secret")]
    [InlineData("Password=a,secret;Endpoints=n1:2379")]
    [InlineData("n1:2379,n2:2379;Password=secret")]
    public void A_connection_string_in_place_of_endpoints_is_refused_without_its_password(string text)
    {
        var refusal = Assert.Throws<FormatException>(() => new ActorClusterClient(text));

        Assert.Contains("give only addresses", refusal.Message);
        Assert.DoesNotContain("secret", $"{refusal}");
    }
}
