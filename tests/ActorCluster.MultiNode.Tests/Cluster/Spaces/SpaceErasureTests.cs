using ActorCluster.Client;
using ActorCluster.Replication.Persistence;
using ActorCluster.Tests.Harness;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

public sealed class SpaceErasureTests
{
    [Fact]
    [Long]
    public async Task A_space_does_not_sleep_before_its_erased_events_have_left_the_files()
    {
        await using var node = await ServedNode.AloneAsync("actorcluster.spaces.sleep-after = 1s");
        await using var client = new ActorClusterClient(node.Client, ServedNode.Patience);
        await client.Spaces.CreateAsync("people");
        var streams = client.InSpace("people").Streams;
        await client.InSpace("people").AppendUncheckedAsync("accounts", "ann", 0, [NewEvent.Of("opened", "", "secret")]);
        var folder = Assert.Single(SpaceCluster.FoldersOf(node, "people"));

        await streams.EraseAsync("accounts", "ann");

        await Eventually.HoldsAsync("the space sleeps", () => File.Exists(Path.Combine(folder, "asleep")));
        Assert.True(File.Exists(Path.Combine(folder, "erased")));
    }

    [Theory]
    [InlineData(null, "n1-put-aside-1 n1-put-aside-2 n1/default-snapshot-9-1.put-aside")]
    [InlineData("a", "n1-put-aside-1 n1/space.a.1.2-snapshot-9-1.put-aside n1/spaces/a.1.2.put-aside")]
    [InlineData("ab", "n1-put-aside-2 n1/spaces/ab.3.4.put-aside")]
    [InlineData("c", "")]
    public void The_copies_of_a_space_are_found_among_the_data_that_was_put_aside(string? space, string expected)
    {
        var data = Directory.CreateTempSubdirectory("actorcluster-test-");
        string[] folders =
        [
            "n1-put-aside-1/spaces/a.1.1", "n1-put-aside-2/spaces/ab.3.3", "n1/default-snapshot-9-1.put-aside", "n1/spaces/c.5.6",
            "n1/space.a.1.2-snapshot-9-1.put-aside", "n1/spaces/a.1.2.put-aside", "n1/spaces/ab.3.4.put-aside",
        ];
        Array.ForEach(folders, folder => data.CreateSubdirectory(folder));

        var found = PutAsideData.OfSpace(Path.Combine(data.FullName, "n1"), space);

        Assert.Equal(expected, string.Join(' ', found.Select(folder => Path.GetRelativePath(data.FullName, folder).Replace('\\', '/'))));
        data.Delete(recursive: true);
    }
}
