using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client.Contract;

public sealed class KeysContractTests(ContractCluster fixture) : ContractSuite(fixture)
{
    [Theory, BothTransports]
    public async Task A_conditional_write_needs_the_current_version(Transport transport)
    {
        var keys = Over(transport).Keys;
        Assert.True((await keys.PutIfNewAsync(Name, "a")).IsDone);
        Assert.Equal("a", (await keys.PutIfNewAsync(Name, "b")).Found?.Value.ToString());
        var written = await keys.PutIfVersionAsync(Name, "c", version: 1);
        Assert.False((await keys.DeleteIfVersionAsync(Name, version: 1)).IsDone);
        Assert.Equal("c", (await keys.GetAsync(Name, ReadLevel.Local.Since(written.Revision)))?.Value.ToString());
        Assert.True(await keys.DeleteAsync(Name));
        Assert.Null(await keys.GetAsync(Name));
    }

    [Theory, BothTransports]
    public async Task Ranges_are_listed_counted_and_deleted(Transport transport)
    {
        var keys = Over(transport).Keys;
        string[] names = [.. Enumerable.Range(100, 250).Select(number => $"{Name}/{number}")];
        await Task.WhenAll(names.Append($"{Name}0").Select(name => keys.PutAsync(name, "v")));
        Assert.Equal(names, await keys.ListAsync($"{Name}/").Select(key => key.Key.ToString()).ToArrayAsync());

        var page = await keys.ReadAsync(KeyQuery.Range(names[0], names[5]) with { Limit = 2, Descending = true, KeysOnly = true });
        Assert.Equal([$"{names[4]}=", $"{names[3]}="], page.Keys.Select(key => $"{key.Key}={key.Value}"));
        Assert.Equal((5, true), (page.Count, page.HasMore));

        await Assert.ThrowsAsync<ArgumentException>(() => keys.DeletePrefixAsync(""));
        await Assert.ThrowsAsync<ArgumentException>(() => keys.DeleteRangeAsync(names[0], ""));
        Assert.Equal(5, await keys.DeleteRangeAsync(names[0], names[5]));
        Assert.Equal(245, await keys.DeletePrefixAsync($"{Name}/"));
        Assert.Equal(1, await keys.CountAsync(Name));
    }

    [Theory, BothTransports]
    public async Task History_is_readable_until_it_is_compacted(Transport transport)
    {
        var keys = Over(transport).Keys;
        var past = KeyQuery.Key(Name) with { Revision = await keys.PutAsync(Name, "old") };
        var now = await keys.PutAsync(Name, "new");
        var page = await keys.ReadAsync(past);
        Assert.Equal(("old", past.Revision), (page.Keys.Single().Value.ToString(), page.Revision));

        await keys.CompactAsync(now);
        await AssertRefusedAsync(ErrorCodes.Compacted, () => keys.ReadAsync(past));
        await AssertRefusedAsync(ErrorCodes.Compacted, () => keys.WatchAsync(Name, new() { From = past.Revision }).FirstAsync().AsTask());
        await AssertRefusedAsync(ErrorCodes.FutureRevision, () => keys.CompactAsync(long.MaxValue));
    }

    [Theory, BothTransports]
    public async Task A_watch_reports_changes_until_it_is_canceled(Transport transport)
    {
        var keys = Over(transport).Keys;
        using var stop = new CancellationTokenSource();
        await keys.PutAsync(Name, "a");
        await using var watch = keys.WatchAsync(Name, new() { WithExisting = true, WithPrevious = true }, stop.Token).GetAsyncEnumerator();
        Assert.Equal("a", (await NextAsync(watch)).Current?.Value.ToString());
        await keys.DeleteAsync(Name);
        Assert.True(await NextAsync(watch) is { Current: null, Previous.Version: 1 });

        var waiting = NextAsync(watch);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    [Theory, BothTransports]
    public async Task A_large_value_comes_back_whole_and_a_larger_one_is_refused(Transport transport)
    {
        var keys = Over(transport).Keys;
        var value = new byte[1_000_000];
        new Random(1).NextBytes(value);
        await keys.PutAsync(Name, value);
        await AssertRefusedAsync(ErrorCodes.TooLarge, () => keys.PutAsync(Name, new byte[2_000_000]));
        Assert.True((await keys.GetAsync(Name))!.Value == value);
    }

    [Theory, BothTransports]
    public async Task A_call_that_is_canceled_beforehand_writes_nothing(Transport transport)
    {
        var keys = Over(transport).Keys;
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => keys.PutAsync(Name, "v", new CancellationToken(canceled: true)));
        Assert.Null(await keys.GetAsync(Name));
    }
}
