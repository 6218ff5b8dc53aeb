using System.Text;
using ActorCluster.Hosting.Dashboard;
using ActorCluster.Http;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Page;

public sealed class PageKeysTests
{
    [Theory]
    [InlineData(4, "a…")]
    [InlineData(5, "a😀")]
    public void A_value_is_cut_between_characters(int maxBytes, string shown) => Assert.Equal(shown, PageKeys.TextOf("a😀"u8, maxBytes));

    [Theory]
    [InlineData("?prefix=b&from=YmI", "bb")]
    [InlineData("?prefix=b&from=YQ", "b")]
    public void A_page_begins_within_its_prefix(string query, string first) => Assert.Equal(first, FirstKey(query));

    [Fact]
    public void A_damaged_address_is_refused() => Assert.Throws<BadRequestException>(() => FirstKey("?key=*"));

    private static string FirstKey(string query) =>
        Encoding.UTF8.GetString(PageKeys.RangeOf(new DefaultHttpContext { Request = { QueryString = new(query) } }).Key.Span);
}
