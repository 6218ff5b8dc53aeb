using System.IO.Compression;
using Xunit;

namespace ActorCluster.Tests.Formats;

/// <summary>Transactions of more than 128 operations that earlier releases have written: see record-long-txn.</summary>
public sealed class EarlierLongTxnTests
{
    [Theory]
    [InlineData("6", 10)]
    [InlineData("6", 1000)]
    public async Task The_log_gives_the_same_keys_whatever_the_limit_is_now(string format, int limit)
    {
        var folder = Directory.CreateTempSubdirectory("actorcluster-").FullName;
        ZipFile.ExtractToDirectory(Path.Combine(AppContext.BaseDirectory, "Formats", format, "long-txn.zip"), folder);
        await using var cluster = await LocalCluster.OpenAsync(folder, [new("n1")], $"requests.max-operations = {limit}");
        Assert.Null(await cluster.Nodes[0].Keys.GetAsync("refused/1"));
        Assert.NotNull(await cluster.Nodes[0].Keys.GetAsync("applied/1"));
        Assert.NotNull(await cluster.Nodes[0].Keys.GetAsync("applied/200"));
    }
}
