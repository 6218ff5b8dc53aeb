using ActorCluster.Backups;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Machine.Restoring;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Backups;

public sealed class RevisionBumpTests
{
    [Fact]
    public void A_bump_keeps_exactly_the_live_keys_wherever_blocks_end() => Assert.All(Tier.Seeds(0, Tier.Pick(30, 300)), seed =>
    {
        var (random, import, live) = (new Random(seed), new StateImport(default), new SortedDictionary<byte, KeyValue>());
        foreach (var revision in Enumerable.Range(2, seed % 60).Select(number => new Revision(number)))
        {
            byte[] key = [(byte)random.Next(6)];
            var value = new byte[random.Next(20_000)];
            import.Add(live.Remove(key[0], out var old) && random.Next(3) == 0
                ? new KeyValue(key, default, revision, 0, default, 0)
                : live[key[0]] = new KeyValue(key, old?.CreateRevision ?? revision, revision, (old?.Version ?? 0) + 1, value, 0));
        }

        var keys = Load(RevisionBump.Apply(BackupWriter.BlocksOf(import.Complete(AuthState.Empty)), new(1L << 40))).Keys;

        Assert.Equal((1L << 40, 1L << 40), (keys.Revision.Value, keys.CompactedRevision.Value));
        Assert.Equal(live.Values.Select(Describe), keys.Read(new ReadRange(KeyRange.Prefix(default))).Result!.KeyValues.Select(Describe));
        Assert.Equal(live.Values.Sum(key => new KeyChange(key, null).Bytes), keys.Bytes);
    });

    private static string Describe(KeyValue key) =>
        $"{key.Key.Span[0]} {key.CreateRevision} {key.ModRevision} {key.Version} {key.Value.Length}";

    private static ReplicatedState Load(IEnumerable<ReadOnlyMemory<byte>> blocks)
    {
        var loader = new StateLoader();
        using var reader = new BinaryReader(new MemoryStream([.. blocks.SelectMany(block => block.ToArray())]));
        while (!loader.IsComplete)
        {
            loader.Take(reader.ReadBytes(loader.Needed));
        }

        return loader.State;
    }
}
